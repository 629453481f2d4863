#include "real/cli/command.h"

#include <gtest/gtest.h>

#include "real/cli/flags.h"
#include "real/cli/help.h"
#include "real/cli/render.h"

namespace pawl::real::cli {
namespace {

using Words = std::vector<std::string>;

Command parsed(const std::string& line) {
  const auto words = split_words(line);
  const auto command = parse_command(*words);
  EXPECT_TRUE(command.has_value()) << line << ": " << command.error();
  return command.value_or(Command{});
}

std::string error_of(const std::string& line) {
  const auto words = split_words(line);
  if (!words) return words.error();
  const auto command = parse_command(*words);
  return command ? "no error" : command.error();
}

TEST(Words, SplitAtBlanksAndKeepQuotedOnesTogether) {
  EXPECT_EQ(*split_words("  next-sequence\torders \r"), (Words{"next-sequence", "orders"}));
  EXPECT_EQ(*split_words("a 'b c' \"d 'e\" f''g ''"), (Words{"a", "b c", "d 'e", "fg", ""}));
  EXPECT_EQ(*split_words(""), Words{});
  EXPECT_EQ(split_words("a 'b").error(), "missing closing quote (')");
}

TEST(Command, ReadsATransaction) {
  using namespace machine;
  const Command command = parsed(
      "transact if a value < -1 and b incarnation ge 2 then reserve-sequence else 3 and create-sequence c "
      "--max 5 "
      "else get-sequence a --guard door:7 --idempotency-key k");
  const Transaction meant{{SequenceCompare{"a", Compared::Value, Relation::Less, -1},
                           SequenceCompare{"b", Compared::Incarnation, Relation::GreaterOrEqual, 2}},
                          {SequenceReserve{"else", 3}, SequenceCreate{"c", {.max = 5}}},
                          std::vector<Step>{SequenceGet{"a"}}};
  EXPECT_TRUE(command.transaction == meant);
  EXPECT_EQ(command.key, "k");
  EXPECT_TRUE(command.guard == (Guard{"door", 7}));
  EXPECT_FALSE(parsed("transact if a value = 1 then next-sequence a").transaction.else_steps.has_value());
  EXPECT_TRUE(parsed("transact if a value = 1 then next-sequence a else").transaction.else_steps.has_value());
  EXPECT_TRUE(parsed("transact if a value = 1 then else next-sequence a").transaction.steps.empty());
  for (const std::string words :
       {"", "if", "if a value < 1", "if a size < 1 then get-sequence a", "if a value ~ 1 then get-sequence a",
        "if a value < x then get-sequence a", "if a value < 1 then else", "get-sequence",
        "get-sequence a and", "get-sequence a else get-sequence b", "next-sequence a key", "lock a",
        "transact get-sequence a"})
    EXPECT_NE(error_of("transact " + words), "no error") << words;
}

TEST(Render, ATransactionSaysItsBranch) {
  const Command command = parsed("transact if a value = 1 then else next-sequence a and get-sequence b");
  const machine::Transacted done{{machine::Reserved{4, 4, 1, 1, 2, 7}, machine::Missing{}},
                                 machine::Branch::Else};
  EXPECT_EQ(render_answer(Format::Text, command, done), "else\nr2 reserved a 4..4 count 1\nmissing b\n");
  EXPECT_EQ(
      render_answer(Format::Json, command, done),
      R"({"branch":"else","answers":[{"name":"a","first":4,"last":4,"count":1,"increment":1,"revision":2,)"
      R"("incarnation":7},{"name":"b","missing":true}]})"
      "\n");
}

TEST(Command, TakesTheArgumentsOfTheTutorial) {
  Command command = parsed("create-sequence orders 0 1");
  EXPECT_EQ(command.verb, Verb::Create);
  EXPECT_EQ(command.name, "orders");
  EXPECT_EQ(command.parameters, machine::SequenceParameters{});
  command = parsed("create-sequence a -5 -2 100 --min -7 --cycle --idempotency-key k");
  EXPECT_EQ(command.parameters, (machine::SequenceParameters{
                                    .initial = -5, .increment = -2, .min = -7, .max = 100, .cycle = true}));
  EXPECT_EQ(command.key, "k");
  command = parsed("next-sequence orders create-order-1001");
  EXPECT_EQ(command.key, "create-order-1001");
  EXPECT_FALSE(parsed("next-sequence orders").key.has_value());
  command = parsed("reserve-sequence orders 5 worker-a-batch-1");
  EXPECT_EQ(command.count, 5);
  EXPECT_EQ(command.key, "worker-a-batch-1");
  EXPECT_EQ(parsed("list-sequences inv").name, "inv");
  EXPECT_EQ(parsed("exit").verb, Verb::Quit);
}

TEST(Command, TakesWhatIsToBecomeOfALock) {
  Command command = parsed("lock nightly 5s --owner worker-a --idempotency-key k");
  EXPECT_EQ(parsed("lock nightly --wait 700ms").lock.wait, milliseconds(700));
  EXPECT_TRUE(error_of("lock nightly --idempotency-key k --wait 700ms")
                  .starts_with("--idempotency-key cannot be used with --wait"));
  EXPECT_TRUE(error_of("lock nightly --idempotency-key k -- date")
                  .starts_with("--idempotency-key cannot be used with --wait"));
  EXPECT_EQ(command.name, "nightly");
  EXPECT_EQ(command.lock.lease, seconds(5));
  EXPECT_EQ(command.lock.owner, "worker-a");
  EXPECT_EQ(command.key, "k");
  EXPECT_EQ(parsed("lock nightly --slots 3").lock.slots, 3U);
  EXPECT_EQ(parsed("lock nightly --shared -- date").lock.slots, 1000U);
  EXPECT_EQ(error_of("lock nightly --slots 1001"), "--slots is 1001: must be 1 to 1000");
  EXPECT_EQ(parsed("next-sequence a --guard x:y:7").guard, (machine::Guard{"x:y", 7}));
  EXPECT_EQ(error_of("next-sequence a --guard 7"), "--guard is '7': expected LOCK:TOKEN, as in deploy:17");
  EXPECT_EQ(error_of("delete-sequence a --guard x:"),
            "the token in --guard is '': expected a positive integer");
  EXPECT_TRUE(error_of("get-sequence a --guard x:1").starts_with("get-sequence has no option --guard"));
  EXPECT_TRUE(error_of("lock nightly --shared --slots 3").ends_with("use either --slots N or --shared"));
  EXPECT_EQ(parsed("unlock --token 7 -- --odd").name, "--odd");
  EXPECT_TRUE(error_of("get-lock \xfd").starts_with("'\xef\xbf\xbd' is not valid UTF-8"));
  command = parsed("lock nightly -- rsync --delete a b");
  EXPECT_EQ(command.lock.lease, seconds(30));
  EXPECT_EQ(command.lock.program, (Words{"rsync", "--delete", "a", "b"}));
  EXPECT_EQ(parsed("extend-lock nightly 100ms --token 7").lock.token, 7U);
  EXPECT_FALSE(parsed("unlock nightly").lock.token.has_value());
  EXPECT_EQ(parsed("get-lock nightly").verb, Verb::GetLock);
  EXPECT_EQ(error_of("lock nightly soon"),
            "the lease is 'soon': expected a duration of at most 24h, as in 500ms, 30s or 5m");
  EXPECT_EQ(error_of("lock nightly 25h"),
            "the lease is '25h': expected a duration of at most 24h, as in 500ms, 30s or 5m");
  EXPECT_EQ(error_of("lock nightly --"), "-- must be followed by the command to run under the lock");
  EXPECT_EQ(error_of("unlock nightly --token 0"), "--token is '0': expected a positive integer");
  EXPECT_TRUE(error_of("extend-lock nightly").starts_with("missing argument; usage: extend-lock"));
  EXPECT_TRUE(error_of("get-lock nightly -- date").starts_with("unexpected argument 'date'"));
}

TEST(Command, TakesWhatIsToBecomeOfTheMembers) {
  EXPECT_EQ(parsed("member list").member.action, MemberAction::List);
  EXPECT_EQ(parsed("member add 2").member.node, 2U);
  const MemberCommand replace = parsed("member replace 3 4").member;
  EXPECT_EQ(replace.action, MemberAction::Replace);
  EXPECT_EQ(replace.node, 3U);
  EXPECT_EQ(replace.successor, 4U);
  EXPECT_EQ(parsed("member set-address 3 [::1]:7421").member.address, "[::1]:7421");
  EXPECT_EQ(parsed("leader priority 2 0").member.action, MemberAction::SetPriority);
  EXPECT_EQ(parsed("leader priority 2 7").member.number, 7U);
  EXPECT_EQ(parsed("leader transfer").member.node, 0U);
  EXPECT_EQ(parsed("leader transfer --to 2").member.node, 2U);
  EXPECT_EQ(error_of("member add"), "usage: member add ID [HOST:PORT]");
  EXPECT_EQ(error_of("member remove 1 2"), "usage: member remove ID");
  EXPECT_EQ(error_of("member add b:7421"), "'b:7421' is not a node ID: expected a positive integer");
  EXPECT_EQ(error_of("member set-address 3 c"),
            "'c' is not a valid address: the port is missing; use HOST:PORT");
  EXPECT_EQ(error_of("member invite 4"),
            "unknown member subcommand 'invite': use list, add, remove, promote, replace or set-address");
  for (const char* wrong :
       {"leader resign", "leader priority 2", "leader priority 2 high", "leader priority 2 3 --to 1"})
    EXPECT_EQ(error_of(wrong), "usage: leader transfer [--to ID], or leader priority ID N");
  EXPECT_EQ(error_of("leader transfer --to nobody"),
            "'nobody' is not a node ID: expected a positive integer");
}

TEST(Command, SaysWhatToWriteInstead) {
  EXPECT_EQ(error_of("frobnicate"), "unknown command 'frobnicate'; 'help' lists the commands");
  EXPECT_EQ(error_of("reserve-sequence orders"),
            "missing argument; usage: reserve-sequence NAME COUNT [IDEMPOTENCY-KEY] [--create [--initial N]] "
            "[--guard "
            "LOCK:TOKEN] [--idempotency-key TEXT]");
  EXPECT_EQ(error_of("get-sequence a b"), "unexpected argument 'b'; usage: get-sequence NAME");
  EXPECT_EQ(error_of("reserve-sequence a b"),
            "the count is 'b': expected an integer from -9223372036854775808 to 9223372036854775807");
  EXPECT_EQ(error_of("reserve-sequence a 9223372036854775808"),
            "the count is '9223372036854775808': expected an integer from -9223372036854775808 to "
            "9223372036854775807");
  EXPECT_EQ(error_of("create-sequence a 0 1 5 --max 6"), "the maximum is given twice");
  EXPECT_EQ(error_of("next-sequence a k --idempotency-key k"), "the idempotency key is given twice");
  EXPECT_EQ(error_of("create-sequence a --min"), "--min needs a value");
  EXPECT_EQ(error_of("next-sequence a --cycle"),
            "next-sequence has no option --cycle; usage: next-sequence NAME [IDEMPOTENCY-KEY] [--create "
            "[--initial N]] "
            "[--guard LOCK:TOKEN] [--idempotency-key TEXT]");
}

TEST(Number, CoversInt64) {
  EXPECT_EQ(*parse_number("n", "-9223372036854775808"), INT64_MIN);
  EXPECT_EQ(*parse_number("n", "+9223372036854775807"), INT64_MAX);
  for (const char* bad : {"", "-", "+", "1x", " 1", "1.0", "0x10", "+-1"}) {
    EXPECT_FALSE(parse_number("n", bad).has_value()) << bad;
  }
}

std::expected<Flags, Failure> flags_of(std::vector<const char*> words) {
  words.insert(words.begin(), "pawl");
  return read_flags(static_cast<int>(words.size()), words.data());
}

TEST(Flags, TakeTheSpellingOfTheTutorial) {
  auto flags = flags_of({"--create-sequence", "invoices", "--initial-value", "1000", "--increment", "1"});
  ASSERT_TRUE(flags.has_value());
  EXPECT_EQ(flags->command->verb, Verb::Create);
  EXPECT_EQ(flags->command->parameters.initial, 1000);
  flags =
      flags_of({"--reserve-sequence", "invoices", "--count", "10", "--idempotency-key", "invoice-batch-1"});
  EXPECT_EQ(flags->command->count, 10);
  EXPECT_EQ(flags->command->key, "invoice-batch-1");
  flags = flags_of({"--endpoints", "a:1,b:2", "--format", "json", "next-sequence", "orders"});
  EXPECT_EQ(flags->endpoints, (Words{"a:1", "b:2"}));
  EXPECT_EQ(flags->format, Format::Json);
  EXPECT_EQ(flags->command->verb, Verb::Next);
  EXPECT_EQ(flags_of({"--list-sequences"})->command->verb, Verb::List);
  EXPECT_FALSE(flags_of({})->command.has_value());
}

TEST(Flags, WhatSaysWhereAndHowStandsAnywhere) {
  const std::vector<std::vector<const char*>> orders{
      {"--endpoints", "a:1", "--format", "json", "create-sequence", "orders", "-5", "-2", "--min", "-9"},
      {"create-sequence", "orders", "-5", "-2", "--min", "-9", "--endpoints", "a:1", "--format", "json"},
      {"create-sequence", "--format=json", "orders", "-5", "--endpoints=a:1", "-2", "--min", "-9"},
      {"--create-sequence", "orders", "--format", "json", "--initial-value", "-5", "--increment", "-2",
       "--min-value", "-9", "--endpoints", "a:1"},
  };
  for (const auto& words : orders) {
    const auto flags = flags_of(words);
    ASSERT_TRUE(flags.has_value()) << flags.error().what;
    EXPECT_EQ(flags->endpoints, Words{"a:1"});
    EXPECT_EQ(flags->format, Format::Json);
    ASSERT_TRUE(flags->command.has_value());
    EXPECT_EQ(flags->command->verb, Verb::Create);
    EXPECT_EQ(flags->command->name, "orders");
    EXPECT_EQ(flags->command->parameters,
              (machine::SequenceParameters{.initial = -5, .increment = -2, .min = -9}));
  }
  EXPECT_EQ(flags_of({"next-sequence", "orders", "--timeout", "3"})->timeout, seconds(3));
  EXPECT_EQ(flags_of({"next-sequence", "orders", "--help"}).error().exit_code, 0);
}

TEST(Flags, OnlyATimeoutNeedsNoUnit) {
  for (const char* timeout : {"90", "90.0", "9e1", "90s", "1m30s", "90000ms"})
    EXPECT_EQ(flags_of({"status", "--timeout", timeout})->timeout, seconds(90)) << timeout;
  for (const char* timeout : {"", "0s", "9ms", "-1s", "12d", "inf", "nan", "1e30", "soon"})
    EXPECT_FALSE(flags_of({"status", "--timeout", timeout}).has_value()) << timeout;
  EXPECT_EQ(parsed("lock a 1m30s").lock.lease, seconds(90));
  EXPECT_EQ(parsed("lock a --wait 1d").lock.wait, seconds(86400));
  EXPECT_EQ(parsed("lock a --wait 0s").lock.wait, Duration{});
  EXPECT_EQ(parsed("extend-lock a 1500us").lock.lease, milliseconds(2));
  for (const std::string lease : {"25h", "-1s", "1.5", "d", "9999999999999999d"})
    EXPECT_TRUE(error_of("lock a " + lease).starts_with("the lease is")) << lease;
  for (const char* line : {"lock a 600", "elect a 600 -- true", "extend-lock a 600", "lock a --wait 600"})
    EXPECT_TRUE(error_of(line).ends_with(
        "is '600', which has no unit: write 600s for seconds or 600ms for milliseconds"))
        << error_of(line);
}

TEST(Flags, EndpointsMayBeUrls) {
  const auto flags = flags_of({"--endpoints", "http://a:1,http://[::1]:2/,c:3", "status"});
  EXPECT_EQ(flags->endpoints, (Words{"a:1", "[::1]:2", "c:3"}));
  EXPECT_FALSE(flags->needs_tls);
  EXPECT_TRUE(flags_of({"--endpoints", "https://a:1", "status"})->needs_tls);
  EXPECT_FALSE(flags_of({"--endpoints", "http://a", "status"}).has_value());
}

TEST(Command, SuggestsCloseWords) {
  for (const auto& [line, meant] :
       {std::pair{"stauts", "'status'"},
        {"next a", "'next-sequence'"},
        {"bet a", "'get' or 'set'"},
        {"set a 1 --if-absnet", "'--if-absent'"},
        {"lock a --wiat 1s", "'--wait'"},
        {"next-sequence a --key k", "'--idempotency-key'"},
        {"set a 1 --ttl-ms 5", "'--ttl'"},
        {"set a 1 --key k", "'--key-file' or '--key-base64' or '--idempotency-key'"},
        {"stream append s x --key k", "'--record-key' or '--idempotency-key'"},
        {"stream reed", "'read'"}})
    EXPECT_TRUE(error_of(line).contains(std::string("did you mean ") + meant + "?")) << error_of(line);
  EXPECT_TRUE(flags_of({"--endpoint", "a:1", "status"}).error().what.contains("did you mean '--endpoints'?"));
}

TEST(Help, EveryCommandHasAnExampleThatParses) {
  for (const Usage& usage : usages()) {
    const std::string help = help_text(usage.word);
    const std::size_t at = help.find("Example:\n  pawl");
    ASSERT_NE(at, std::string::npos) << usage.word;
    const std::string example = help.substr(help.find(' ', help.find("pawl", at)));
    // The example of `run` names a file.
    EXPECT_TRUE(error_of(example).starts_with(usage.verb == Verb::Run ? "cannot read" : "no error"))
        << error_of(example);
    for (const std::string& option : options_in(help))
      EXPECT_FALSE(option == "--key" || option.ends_with("-ms")) << help;
  }
}

TEST(Flags, WrongUsageIsTold) {
  const std::vector<std::vector<const char*>> wrong{
      {"--bogus"},
      {"--endpoints", "nonsense"},
      {"--format", "xml"},
      {"--create-sequence", "a", "--get-sequence", "b"},
      {"--next-sequence", "a", "--count", "3"},
      {"--get-sequence", "a", "--idempotency-key", "k"},
      {"--count", "3"},
      {"--next-sequence", "a", "status"},
      {"--reserve-sequence", "a", "--count", "many"},
      {"--timeout", "0", "status"},
      {"next-sequence", "a", "--format"},
      {"next-sequence", "a", "--format", "xml"},
  };
  for (const auto& words : wrong) {
    const auto flags = flags_of(words);
    ASSERT_FALSE(flags.has_value()) << words.front();
    EXPECT_EQ(flags.error().exit_code, 64);
    EXPECT_FALSE(flags.error().what.empty());
  }
  EXPECT_EQ(flags_of({"--help"}).error().exit_code, 0);
}

machine::Sequence sequence(machine::SequenceParameters parameters) {
  return {.name = "orders", .parameters = parameters, .current = 6, .revision = 2, .incarnation = 3};
}

TEST(Render, PrintsWhatTheTutorialPrints) {
  const auto print = [](const std::string& line, const machine::Answer& answer) {
    return render_answer(Format::Text, parsed(line), answer);
  };
  EXPECT_EQ(print("get-sequence orders", machine::Found{sequence({})}),
            "r2 get orders current 6 increment 1 max -\n");
  EXPECT_EQ(print("create-sequence orders", machine::Created{.sequence = sequence({}), .is_new = true}),
            "r2 created orders current 6 increment 1 max -\n");
  EXPECT_EQ(print("create-sequence orders", machine::Created{.sequence = sequence({}), .is_new = false}),
            "r2 exists orders current 6 increment 1 max -\n");
  const machine::Reserved reserved{
      .first = 2, .last = 6, .count = 5, .increment = 1, .revision = 2, .incarnation = 3};
  EXPECT_EQ(print("next-sequence orders", reserved), "r2 next orders 6\n");
  EXPECT_EQ(print("reserve-sequence orders 5", reserved), "r2 reserved orders 2..6 count 5\n");
  EXPECT_EQ(print("delete-sequence orders", machine::Deleted{.incarnation = 3}), "deleted\n");
  EXPECT_EQ(print("list-sequences", machine::Listed{.sequences = {}, .more = false}), "");
  EXPECT_EQ(
      print("get-sequence orders",
            machine::Found{sequence({.initial = 0, .increment = -1, .min = -9, .max = 100, .cycle = true})}),
      "r2 get orders current 6 increment -1 max 100 min -9 cycle\n");
}

TEST(Render, JsonIsOneObjectALine) {
  const Command next = parsed("next-sequence orders");
  const machine::Reserved reserved{
      .first = 6, .last = 6, .count = 1, .increment = 1, .revision = 2, .incarnation = 3};
  EXPECT_EQ(render_answer(Format::Json, next, reserved),
            "{\"name\":\"orders\",\"value\":6,\"revision\":2,\"incarnation\":3}\n");
  machine::Reserved replayed = reserved;
  replayed.incarnation_ended = true;
  EXPECT_TRUE(render_answer(Format::Json, next, replayed).ends_with(",\"incarnation_ended\":true}\n"));
  EXPECT_EQ(
      render_error(Format::Json, next, {ErrorCode::TimedOut, "no answer"}, ""),
      "{\"error\":{\"code\":\"timed-out\",\"certainty\":\"may-have-happened\",\"detail\":\"no answer\"}}\n");
}

TEST(Render, ExitCodesTellWhatAScriptNeeds) {
  const auto code_of = [](ErrorCode code) {
    return exit_code_of(machine::Outcome{std::unexpect, Error{code, ""}});
  };
  EXPECT_EQ(exit_code_of(machine::Deleted{}), 0);
  EXPECT_EQ(code_of(ErrorCode::NotFound), 1);
  EXPECT_EQ(code_of(ErrorCode::KeyReused), 1);
  EXPECT_EQ(code_of(ErrorCode::TimedOut), 2);
  EXPECT_EQ(code_of(ErrorCode::LeadershipLost), 2);
  EXPECT_EQ(code_of(ErrorCode::NotLeader), 69);
}

}  // namespace
}  // namespace pawl::real::cli
