// Goal: every option of the sequence commands reaches the ask it means, and every wrong use gets a sentence
// that says how to write it. Method: a table of inline commands, shown as text.

#include "real/redis/sequence_command.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/overloaded.h"

namespace pawl::real::resp {
namespace {

std::string text(const std::optional<std::int64_t>& limit) { return limit ? std::to_string(*limit) : "-"; }

std::string text(const machine::Request& request) {
  const std::string guard =
      request.guard ? " while " + request.guard->lock + ":" + std::to_string(request.guard->token) : "";
  const std::string key = guard + (request.key ? " key=" + *request.key : "");
  return std::visit(Overloaded{[](const machine::StoreOperation&) { return std::string("store"); },
                               [](const machine::CommitOperation&) { return std::string("commit"); },
                               [](const machine::SequenceCreate& it) {
                                 const auto& p = it.parameters;
                                 return "create " + it.name + " " + std::to_string(p.initial) + " " +
                                        std::to_string(p.increment) + " " + text(p.min) + " " + text(p.max) +
                                        (p.cycle ? " cycle" : "") + (p.follows_clock ? " clock" : "");
                               },
                               [](const machine::SequenceReserve& it) {
                                 return "reserve " + it.name + " " + std::to_string(it.count) +
                                        (it.on_missing == machine::OnMissing::Refuse   ? ""
                                         : it.on_missing == machine::OnMissing::Create ? " create"
                                                                                       : " create times");
                               },
                               [](const machine::SequenceDelete& it) { return "delete " + it.name; },
                               [](const machine::SequenceAlter& it) {
                                 return "alter " + it.name + " " + text(it.restart) + " " +
                                        text(it.increment) + " " + text(it.min) + " " + text(it.max) +
                                        (!it.cycle   ? ""
                                         : *it.cycle ? " cycle"
                                                     : " nocycle");
                               },
                               [](const machine::LockAcquire& it) {
                                 return "lock " + it.name + " '" + it.owner + "' " +
                                        std::to_string(it.lease.ns / 1'000'000) +
                                        (it.wait == Duration{}
                                             ? std::string()
                                             : " waits " + std::to_string(it.wait.ns / 1'000'000)) +
                                        (it.holders_max == 1 ? std::string()
                                                             : " together " + std::to_string(it.holders_max));
                               },
                               [](const machine::LockRenew& it) {
                                 return "renew " + it.name + " " + std::to_string(it.token) + " " +
                                        std::to_string(it.lease.ns / 1'000'000) +
                                        (it.owner ? " as " + *it.owner : "");
                               },
                               [](const machine::LockRelease& it) {
                                 return "unlock " + it.name + " " + std::to_string(it.token);
                               },
                               [](const machine::Transaction&) { return std::string("transaction"); }},
                    request.operation) +
         key;
}

std::string text(const machine::Query& query) {
  return std::visit(
      Overloaded{
          [](const machine::StoreOperation&) { return std::string("store"); },
          [](const machine::SequenceGet& it) { return "get " + it.name; },
          [](const machine::LockGet& it) {
            return "who holds " + it.name +
                   (it.seen ? " but " + std::to_string(it.seen->token) + " " + it.seen->owner : "");
          },
          [](const machine::LockAwait& it) { return "await " + it.name + " " + std::to_string(it.token); },
          [](const machine::LockList& it) {
            return "locks '" + it.prefix + "' after '" + it.after + "' " + std::to_string(it.after_token) +
                   " " + std::to_string(it.limit);
          },
          [](const machine::SequenceList& it) {
            return "list '" + it.prefix + "' after '" + it.after.value_or("-") + "' " +
                   std::to_string(it.limit);
          }},
      query);
}

std::string read(const std::string& line) {
  const std::string bytes = line + "\r\n";
  Command command;
  EXPECT_EQ(parse(bytes, command).state, ParseState::Complete);
  const auto result = read_sequence_command(command);
  if (!result) return result.error();
  const auto text_of = [](const node::Ask& ask) {
    return std::visit([](const auto& content) { return text(content); }, ask);
  };
  std::string all = text_of(result->content);
  for (const node::Ask& more : result->more) all += ", " + text_of(more);
  return all;
}

TEST(SequenceCommand, ReadsEveryOption) {
  EXPECT_EQ(read("SEQ.CREATE a"), "create a 0 1 - -");
  EXPECT_EQ(read("seq.create a initial -5 INCREMENT 2 MIN -5 MAX 9223372036854775807 CYCLE KEY k"),
            "create a -5 2 -5 9223372036854775807 cycle key=k");
  EXPECT_EQ(read("SEQ.NEXT a"), "reserve a 1");
  EXPECT_EQ(read("SEQ.NEXT a CREATE KEY k"), "reserve a 1 create key=k");
  EXPECT_EQ(read("SEQ.RESERVE a 7 KEY k"), "reserve a 7 key=k");
  EXPECT_EQ(read("SEQ.RESERVE a 7 CREATE"), "reserve a 7 create");
  EXPECT_EQ(read("TS.NEXT a KEY k"), "reserve a 1 create times key=k");
  EXPECT_EQ(read("SEQ.CREATE a CLOCK"), "create a 0 1 - - clock");
  EXPECT_EQ(read("SEQ.GET a"), "get a");
  EXPECT_EQ(read("SEQ.DELETE a KEY k"), "delete a key=k");
  EXPECT_EQ(read("SEQ.ALTER a RESTART 24 MAX 30 NOCYCLE KEY k"), "alter a 24 - - 30 nocycle key=k");
  EXPECT_EQ(read("SEQ.NEXT a GUARD nightly 7 CREATE"), "reserve a 1 create while nightly:7");
  EXPECT_EQ(read("SEQ.DELETE a KEY k guard b 8"), "delete a while b:8 key=k");
  EXPECT_EQ(read("SEQ.LIST"), "list '' after '-' 100");
  EXPECT_EQ(read("SEQ.LIST PREFIX or AFTER orders LIMIT 10"), "list 'or' after 'orders' 10");
}

TEST(LockCommand, ReadsEveryOption) {
  EXPECT_EQ(read("LOCK.ACQUIRE a 30000"), "lock a '' 30000");
  EXPECT_EQ(read("lock.acquire a 500 owner me KEY k"), "lock a 'me' 500 key=k");
  EXPECT_EQ(read("LOCK.ACQUIRE a 9223372036854775807"), "lock a '' 86400001") << "stays above every limit";
  EXPECT_EQ(read("LOCK.ACQUIRE a 500 WAIT 700"), "lock a '' 500 waits 700");
  EXPECT_EQ(read("LOCK.ACQUIRE a 500 SLOTS 3"), "lock a '' 500 together 3");
  EXPECT_EQ(read("LOCK.ACQUIRE a 500 SHARED WAIT 700"), "lock a '' 500 waits 700 together 1000");
  EXPECT_EQ(read("LOCK.AWAIT a 7"), "await a 7");
  EXPECT_EQ(read("LOCK.RENEW a 7 500 KEY k"), "renew a 7 500 key=k");
  EXPECT_EQ(read("LOCK.RELEASE a 7 KEY k"), "unlock a 7 key=k");
  EXPECT_EQ(read("LOCK.RENEW a 7 500 OWNER me KEY k"), "renew a 7 500 as me key=k");
  EXPECT_EQ(read("LOCK.ACQUIRE a 500 GUARD b 8 KEY k"), "lock a '' 500 while b:8 key=k");
  EXPECT_EQ(read("LOCK.GET a"), "who holds a");
  EXPECT_EQ(read("LOCK.GET a SEEN 7 me"), "who holds a but 7 me");
  EXPECT_EQ(read("LEASE.GRANT a 500 OWNER me KEY k"), "lock a 'me' 500 key=k");
  EXPECT_EQ(read("LEASE.REVOKE a 7 KEY k"), "unlock a 7 key=k");
  EXPECT_EQ(read("LEASE.TTL a"), "who holds a");
  EXPECT_EQ(read("LOCK.LIST"), "locks '' after '' 0 100");
  EXPECT_EQ(read("LOCK.LIST PREFIX a AFTER abc 7 LIMIT 5"), "locks 'a' after 'abc' 7 5");
}

TEST(LockCommand, SaysHowToWriteIt) {
  for (const char* line : {"LOCK.ACQUIRE a 500 KEY",
                           "LOCK.ACQUIRE a 500 OWNER x OWNER y",
                           "LOCK.ACQUIRE a 500 SLOTS 0",
                           "LOCK.ACQUIRE a 500 SHARED SLOTS 3",
                           "LOCK.LIST a",
                           "LOCK.LIST AFTER a",
                           "LOCK.LIST LIMIT 0",
                           "LOCK.LIST PREFIX a PREFIX b",
                           "LOCK.ACQUIRE a 500 GUARD b",
                           "LOCK.RENEW a 7 500 SHARED",
                           "LOCK.ACQUIRE a 500 WAIT x",
                           "LOCK.RENEW a 7 500 GUARD b 8",
                           "LOCK.RELEASE a 7 8",
                           "LEASE.GRANT a 500 WAIT 500",
                           "LEASE.REVOKE a 7 OWNER me",
                           "LEASE.KEEPALIVE 500 a 7 b",
                           "LEASE.GRANT a x",
                           "LOCK.GET a SEEN 7",
                           "LOCK.GET a SEEN x me",
                           "LOCK.GET a KEY 7 me"}) {
    const std::string name = std::string(line).substr(0, std::string(line).find(' '));
    EXPECT_TRUE(read(line).starts_with("ERR wrong arguments: use " + name)) << line << " -> " << read(line);
  }
  for (const char* line :
       {"LOCK.ACQUIRE a soon", "LOCK.ACQUIRE a -1", "LOCK.RENEW a 7 x", "LOCK.RELEASE a x"})
    EXPECT_EQ(read(line), "ERR value is not an integer or out of range") << line;
}

TEST(SequenceCommand, SaysHowToWriteIt) {
  for (const char* line :
       {"SEQ.CREATE a MIN", "SEQ.CREATE a MIN x", "SEQ.CREATE a MIN 1 MIN 2", "SEQ.CREATE a CYCLE CYCLE",
        "SEQ.CREATE a LIMIT 5", "SEQ.NEXT a 5", "SEQ.NEXT a GUARD", "SEQ.NEXT a GUARD b",
        "SEQ.NEXT a GUARD b 0", "SEQ.NEXT a GUARD b 1 GUARD c 1", "SEQ.ALTER a INITIAL 5",
        "SEQ.ALTER a CYCLE NOCYCLE", "SEQ.LIST orders", "SEQ.LIST LIMIT 0",
        "SEQ.LIST LIMIT 99999999999999999999"}) {
    const std::string answer = read(line);
    const std::string name = std::string(line).substr(0, std::string(line).find(' '));
    EXPECT_TRUE(answer.starts_with("ERR wrong arguments: use " + name)) << line << " -> " << answer;
  }
  // Clients of Redis compare this text.
  for (const char* line :
       {"seq.create", "seq.next", "seq.reserve a", "seq.get a b", "seq.delete", "seq.alter a"}) {
    const std::string name = std::string(line).substr(0, std::string(line).find(' '));
    EXPECT_TRUE(read(line).starts_with("ERR wrong number of arguments for '" + name + "' command")) << line;
  }
  for (const char* line : {"SEQ.RESERVE a 1.5", "SEQ.RESERVE a x", "SEQ.RESERVE a 9223372036854775808"}) {
    EXPECT_EQ(read(line), "ERR value is not an integer or out of range") << line;
  }
}

TEST(SequenceCommand, WordsAreEqualInAnyCase) {
  EXPECT_TRUE(is_sequence_command("Ts.nExt"));
  EXPECT_TRUE(is_sequence_command("seq.LIST"));
  EXPECT_FALSE(is_sequence_command("SEQ.NEX"));
  EXPECT_FALSE(is_sequence_command("PING"));
}

}  // namespace
}  // namespace pawl::real::resp
