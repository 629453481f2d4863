// Goal: what one session of the Redis edge asks of its node, when, and what it says, where that needs no real
// node. Method: conversations with a state machine in memory; answers are compared as text.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "real/edges/resp/topology.h"
#include "tests/real/answer_text.h"
#include "tests/real/conversation.h"
#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"

namespace pawl::real::resp {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

/// Commands with ';' between them, as they are sent at once.
std::string pipeline(std::string commands) {
  std::ranges::replace(commands, ';', '\n');
  return commands + "\n";
}

std::string readable(const std::string& bytes) { return answer_text(bytes).value_or("not whole: " + bytes); }
std::string told(Conversation& conversation, const std::string& commands) {
  return readable(conversation.talk(pipeline(commands)));
}

void let_lead(Conversation& conversation, NodeId leader) {
  conversation.view.node.raft.leader = conversation.view.groups[0].leader = leader;
}

class Sessions : public ::testing::Test {
 protected:
  std::string say(const std::string& commands) { return told(one_, commands); }
  /// Whether all of them are taken before the node has answered anything.
  bool are_taken_at_once(const std::string& commands) {
    EXPECT_EQ(one_.send(pipeline(commands)), "");
    return one_.unread().empty();
  }
  std::string answers() { return readable(one_.talk("")); }

  Conversation one_{1};
};

TEST_F(Sessions, AChangeDoesNotWaitForTheLooksBeforeItAndIsNotSeenByThem) {
  EXPECT_TRUE(are_taken_at_once("GET a;INCR a;GET a;GET b;INCR b;GET b"));
  EXPECT_EQ(answers(), "nil :1 1 nil :1 1");
  EXPECT_TRUE(are_taken_at_once("MGET a b;EXISTS c;GET c;DEL a;INCR c"));
  EXPECT_EQ(answers(), "[1 1] :0 nil :1 :1");
  EXPECT_TRUE(are_taken_at_once("GET c;MULTI;INCR c;EXEC"));
  EXPECT_EQ(answers(), "1 +OK +QUEUED [:2]");
}

TEST_F(Sessions, LooksAloneWriteNothingAndAChangeThatComesLaterWaitsForThem) {
  EXPECT_TRUE(are_taken_at_once("GET a;EXISTS a;GET b"));
  for (const auto& it : one_.asked) EXPECT_TRUE(std::holds_alternative<machine::Query>(it.content));
  EXPECT_FALSE(are_taken_at_once("INCR a"));
  EXPECT_EQ(answers(), "nil :0 nil :1");
}

TEST_F(Sessions, WhoHasOnlyReadForLongWaitsOnce) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(say("GET a;GET a"), "nil nil");
  EXPECT_EQ(say("GET a;INCR a"), "nil :1");
  EXPECT_TRUE(are_taken_at_once("GET a;INCR a"));
  EXPECT_EQ(answers(), "1 :2");
}

TEST_F(Sessions, NumbersThatAreAskedForAgainOvertakeNoLook) {
  EXPECT_EQ(say("SEQ.CREATE a MAX 1"), ":1");
  EXPECT_TRUE(are_taken_at_once("INCR a;INCR a"));
  EXPECT_THAT(say("GET a"), AllOf(StartsWith("-EXHAUSTED"), EndsWith(" 0")));
}

TEST_F(Sessions, ACommandBeyondTheLimitsIsRefusedAndTheNextOneRead) {
  std::vector<std::string> words(3000, std::string(1000, 'n'));
  words[0] = "DEL";
  const std::string bytes = command_bytes(words) + "PING\n";
  std::string said;
  for (std::size_t at = 0; at < bytes.size(); at += 5003) said += one_.talk(bytes.substr(at, 5003));
  EXPECT_EQ(readable(said), "-ERR a command has at most 2097152 bytes: split it into several commands +PONG");
  // What was meant to belong together is not done without it.
  EXPECT_THAT(readable(one_.talk("MULTI\nINCR a\n" + command_bytes(words) + "EXEC\n")),
              HasSubstr("-EXECABORT"));
  words[0] = "WATCH";
  EXPECT_THAT(readable(one_.talk(command_bytes(words) + "MULTI\nINCR a\nEXEC\n")), EndsWith("+QUEUED nil"));
}

TEST_F(Sessions, NamesThatAreAskedForOneByOneAndWordsOfOwnCommandsAreBounded) {
  std::vector<std::string> words(1 + 16'384, "a");
  words[0] = "EXISTS";
  EXPECT_EQ(readable(one_.talk(command_bytes(words))), ":0");
  words.emplace_back("a");
  EXPECT_EQ(readable(one_.talk(command_bytes(words))), ":0") << "as one transaction";
  words = {"LEASE.KEEPALIVE", "500"};
  for (int i = 0; i <= 16'384; ++i) words.insert(words.end(), {"a", "1"});
  EXPECT_THAT(readable(one_.talk(command_bytes(words))), StartsWith("-ERR this command takes at most 16384"));
  words.resize(1024);
  words[0] = "INFO";
  EXPECT_EQ(readable(one_.talk(command_bytes(words))), "");
  words.emplace_back("a");
  EXPECT_THAT(readable(one_.talk(command_bytes(words))), StartsWith("-ERR this command takes at most 1024"));
}

TEST_F(Sessions, WhatWasReadIsInvalidatedAtOnce) {
  EXPECT_THAT(say("CLIENT TRACKING ON"), HasSubstr("send HELLO 3 first"));
  EXPECT_THAT(say("HELLO 3 AUTH default x"), HasSubstr("proto :3"));
  EXPECT_EQ(say("CLIENT TRACKING ON NOLOOP;CLIENT GETREDIR;CLIENT TRACKINGINFO"),
            "+OK :0 {flags [on noloop] redirect :0 prefixes []}");
  EXPECT_EQ(say("INCR a;GET a;GET a;MGET a b;PING"),
            ":1 1 <invalidate [a]> 1 <invalidate [a]> [1 nil] <invalidate [a b]> +PONG");
  EXPECT_EQ(say("MULTI;GET a;EXEC"), "+OK +QUEUED [1] <invalidate nil>");
  EXPECT_EQ(say("CLIENT TRACKING OFF;GET a;CLIENT GETREDIR"), "+OK 1 :-1");
  EXPECT_EQ(say("CLIENT TRACKING ON;RESET;GET a"), "+OK +RESET 1");
}

TEST_F(Sessions, AClientMayChooseWhatIsTracked) {
  say("HELLO 3");
  EXPECT_EQ(say("CLIENT TRACKING ON OPTIN;GET a;CLIENT CACHING YES;GET a;GET a"),
            "+OK nil +OK nil <invalidate [a]> nil");
  EXPECT_EQ(say("CLIENT CACHING YES;MULTI;GET a;EXEC"), "+OK +OK +QUEUED [nil] <invalidate nil>");
  EXPECT_THAT(say("CLIENT CACHING NO"), HasSubstr("only valid when tracking is enabled in OPTOUT"));
  EXPECT_EQ(say("CLIENT TRACKING ON OPTOUT;CLIENT CACHING NO;GET a;GET a"),
            "+OK +OK nil nil <invalidate [a]>");
  EXPECT_THAT(say("CLIENT TRACKING ON REDIRECT 1"), StartsWith("-ERR REDIRECT is not supported: "));
  EXPECT_THAT(say("CLIENT TRACKING ON BCAST"), StartsWith("-ERR BCAST is not supported: "));
  EXPECT_THAT(say("CLIENT TRACKING ON OPTIN OPTOUT"), StartsWith("-ERR You can't"));
}

TEST_F(Sessions, TheTableTellsNamesAndSubcommands) {
  EXPECT_EQ(say("COMMAND COUNT"), ":" + std::to_string(commands().size()));
  EXPECT_EQ(
      say("COMMAND INFO get nothing"),
      "[[get :2 [+readonly +fast] :1 :1 :1 [+@string +@read +@fast] [] [[flags [+RO +access] begin_search "
      "[type index spec [index :1]] find_keys [type range spec [lastkey :0 keystep :1 limit :0]]]] []] nil]");
  EXPECT_THAT(
      say("COMMAND INFO seq.batch"),
      AllOf(HasSubstr("+movablekeys"),
            HasSubstr("[index :1]] find_keys [type keynum spec [keynumidx :0 firstkey :1 keystep :2]]")));
  EXPECT_EQ(say("COMMAND GETKEYS SEQ.BATCH 2 a 1 b 1 KEY k"), "[a b]");
  EXPECT_THAT(say("COMMAND INFO client|list"), StartsWith("[[client|list :-2 "));
  EXPECT_THAT(say("COMMAND INFO config"), HasSubstr("[[config|get :-3 "));
  EXPECT_EQ(say("COMMAND LIST FILTERBY PATTERN config*"), "[config config|get config|set config|resetstat]");
  EXPECT_THAT(say("COMMAND"), StartsWith("[[incr :-2 "));
}

TEST_F(Sessions, OfOneLockHoldersAndWaitersAreShown) {
  say("LOCK.ACQUIRE a 1000 OWNER first;LOCK.ACQUIRE a 1000 QUEUE 1000 OWNER second;LOCK.ACQUIRE ab 1000 "
      "OWNER other");
  const std::string shown = say("LOCK.INFO a");
  EXPECT_THAT(shown, HasSubstr("holds :1 token :1 owner first"));
  EXPECT_THAT(shown, HasSubstr("holds :0 token :2 owner second"));
  EXPECT_FALSE(shown.contains("other"));
}

TEST_F(Sessions, TheTableTellsArguments) {
  EXPECT_THAT(say("COMMAND DOCS exists"),
              EndsWith("arguments [[name name type key key_spec_index :0 flags [+multiple]]]]]"));
  EXPECT_THAT(
      say("COMMAND DOCS lock.acquire"),
      HasSubstr("[name ms type integer token QUEUE]]] [name shared type oneof flags [+optional] "
                "arguments [[name shared type pure-token token SHARED] [name n type integer token SLOTS]]]"));
  EXPECT_THAT(say("COMMAND DOCS seq.batch"),
              HasSubstr("[name name type block flags [+multiple] arguments [[name name "));
  EXPECT_THAT(say("COMMAND DOCS config"), HasSubstr("subcommands [config|get [summary "));
  EXPECT_THAT(say("HELLO 3;COMMAND DOCS"), HasSubstr("} {incr {summary "));
}

TEST_F(Sessions, SubcommandsCountTheirWordsAsRedisDoes) {
  for (const CommandFacts& it : subcommands()) {
    std::string words(it.name);
    std::ranges::replace(words, '|', ' ');
    const std::string wrong = "-ERR wrong number of arguments for '" + std::string(it.name) + "' command";
    if (it.arity != -2) {
      EXPECT_EQ(say(it.arity == 2 ? words + " x" : words), wrong);
    }
    for (int i = 2; i < std::abs(it.arity); ++i) words += " 1";
    EXPECT_THAT(say(words), Not(testing::AnyOf(HasSubstr("-ERR wrong number"), HasSubstr("-ERR unknown"))))
        << words;
  }
}

TEST_F(Sessions, AScriptRunsAgainAfterAConflictButNotAfterAnUnknownOutcome) {
  const std::string script = R"lua(EVAL "return redis.call('incr', 'a')" 0)lua";
  one_.before_script_commit = {{}, machine::SequenceReserve{"a", 10, machine::OnMissing::Create}};
  EXPECT_EQ(say(script), ":11");
  one_.loses_script_commit = true;
  EXPECT_THAT(say(script), StartsWith("-TIMEDOUT it may have happened"));
  EXPECT_EQ(say("GET a"), "12");
}

TEST_F(Sessions, AScriptsErrorIsNotReportedIfItsReadsWereStale) {
  for (const std::string failure : {"error('no')", "string.rep('x', 1e4):rep(1e5)"}) {
    say("DEL a");
    one_.before_script_commit = {{}, machine::SequenceReserve{"a", 1, machine::OnMissing::Create}};
    EXPECT_EQ(say("EVAL \"return redis.call('mget', 'a', 'b')[1] or " + failure + "\" 0"), "1");
  }
}

TEST_F(Sessions, WhatChangesNothingMayStandInAMulti) {
  EXPECT_EQ(say("MULTI;INCR a;CLIENT ID;INFO cluster;ECHO x;EXEC"),
            "+OK +QUEUED +QUEUED +QUEUED +QUEUED [:1 :1 # Cluster\r\ncluster_enabled:1\r\n x]");
  EXPECT_THAT(say("MULTI;TIME;EXEC"), StartsWith("+OK +QUEUED [["));
  for (const std::string command : {"DBSIZE", "CLIENT SETNAME x", "SELECT 1"})
    EXPECT_THAT(say("MULTI;" + command + ";EXEC"),
                HasSubstr("is not allowed in a MULTI: send it before or after -EXECABORT"));
  EXPECT_EQ(say("CLIENT GETNAME"), "nil");
}

TEST_F(Sessions, SettingsAreFoundByPatternsAndAgreeWithInfo) {
  EXPECT_EQ(say("CONFIG GET append* TIME?UT"), "[appendonly yes appendfsync always timeout 77]");
  EXPECT_EQ(say("CONFIG GET cluster-enabled;CONFIG GET nothing"), "[cluster-enabled yes] []");
  EXPECT_EQ(say("READWRITE;ASKING;CLIENT NO-EVICT ON;CLIENT NO-TOUCH OFF;CLIENT NO-EVICT x"),
            "+OK +OK +OK +OK -ERR syntax error");
  say("HELLO 3 SETNAME me;WATCH a;INCR a;MULTI");
  EXPECT_EQ(say("RESET;CLIENT GETNAME;EXEC;MULTI;EXEC"), "+RESET nil -ERR EXEC without MULTI +OK []");
  EXPECT_EQ(one_.session().responder().protocol(), Protocol::Resp2);
}

TEST_F(Sessions, WhoAsksForTheLeaderDuringAnElectionIsToldTheNextOne) {
  for (const NodeId believed : {kNobody, NodeId{2}}) {
    let_lead(one_, believed);
    one_.view.members[1].is_connected = false;
    EXPECT_EQ(say("SENTINEL GET-MASTER-ADDR-BY-NAME x;CLUSTER SLOTS"), "");
    let_lead(one_, NodeId{3});
    one_.asks().look_for_leaders(Instant{});
    EXPECT_FALSE(one_.asks().are_leaders_awaited());
    // The dead one is no replica.
    EXPECT_EQ(answers(), "[::1 3] [[:0 :16383 [::1 :3 " + topology_id({}, NodeId{3}) + " []] [a :1 " +
                             topology_id({}, NodeId{1}) + " []]]]");
  }
}

TEST_F(Sessions, WhoWouldBeSentToTheLeaderDuringAnElectionIsBroughtToTheNextOne) {
  EXPECT_EQ(say("SEQ.REDIRECT ON"), "+OK");
  let_lead(one_, kNobody);
  EXPECT_TRUE(are_taken_at_once("INCR a;SEQ.NEXT a"));
  for (const auto& it : one_.asked) EXPECT_EQ(it.when_not_leader, node::WhenNotLeader::Forward);
  EXPECT_EQ(answers(), ":1 :2");
  let_lead(one_, NodeId{3});
  one_.refusal = ErrorCode::NotLeader;
  EXPECT_EQ(say("INCR a"), "-MOVED 15495 ::1:3");
}

TEST_F(Sessions, SubscribersAreToldOfAnotherLeader) {
  say("SUBSCRIBE +switch-master other;PSUBSCRIBE +s* -*");
  one_.session().switch_master(switch_master_texts({.from = "a:1", .to = "[::1]:3"}));
  EXPECT_EQ(answers(),
            "[message +switch-master mymaster a 1 ::1 3] [message +switch-master pawl a 1 ::1 3] "
            "[pmessage +s* +switch-master mymaster a 1 ::1 3] [pmessage +s* +switch-master pawl a 1 ::1 3]");
}

TEST_F(Sessions, ASentinelTellsTheLeaderAndTheOthers) {
  one_.view.members[2].is_connected = false;
  EXPECT_THAT(say("SENTINEL MASTERS"),
              AllOf(StartsWith("[[name mymaster ip a port 1 "), HasSubstr("] [name pawl ")));
  EXPECT_THAT(say("SENTINEL MASTER mine"), AllOf(StartsWith("[name mine ip a port 1 "),
                                                 EndsWith("num-slaves 2 num-other-sentinels 2 quorum 2]")));
  EXPECT_THAT(say("SENTINEL REPLICAS x"),
              AllOf(StartsWith("[[name b:2 "), HasSubstr("flags slave,s_down,disconnected")));
  EXPECT_THAT(say("SENTINEL CKQUORUM x"), StartsWith("+OK"));
  let_lead(one_, kNobody);
  EXPECT_THAT(say("SENTINEL CKQUORUM x"), StartsWith("-NOQUORUM"));
}

TEST(SessionsOfGroups, EachLeaderIsTheMasterOfItsSlots) {
  Conversation four(4);
  four.view.groups[2].leader = NodeId{2};
  const std::string first = topology_id({}, NodeId{1});
  const std::string second = topology_id({}, NodeId{2});
  EXPECT_EQ(told(four, "CLUSTER MYID"), first);
  EXPECT_EQ(told(four, "CLUSTER SLOTS"), "[[:0 :8191 [a :1 " + first + " []]] [:8192 :12287 [b :2 " + second +
                                             " []]] [:12288 :16383 [a :1 " + first + " []]]]");
  EXPECT_THAT(told(four, "CLUSTER SHARDS"),
              AllOf(StartsWith("[[slots [:0 :8191 :12288 :16383] nodes [[id " + first),
                    HasSubstr("[slots [:8192 :12287] nodes [[id " + second), HasSubstr("[slots [] nodes ")));
  EXPECT_THAT(told(four, "CLUSTER INFO"), AllOf(StartsWith("cluster_state:ok"), HasSubstr("cluster_size:2")));
  // No leader comes for the last group: who asks is told so after a while.
  four.view.groups[3].leader = kNobody;
  std::string info = told(four, "CLUSTER INFO");
  EXPECT_TRUE(comes_true([&] { return !(info += readable(four.talk(""))).empty(); }));
  EXPECT_THAT(info, AllOf(StartsWith("cluster_state:fail"), HasSubstr("cluster_slots_fail:4096")));
}

TEST(SessionsOfGroups, ACommandOverSeveralGroupsRunsAlone) {
  for (const std::string command : {"MSET a 2 b 2", "MULTI;INCR a;INCR b;EXEC"}) {
    Conversation four(4);
    four.send(pipeline("SET a 1;" + command));
    EXPECT_EQ(four.asked.size(), 1U);
    EXPECT_THAT(told(four, "GET a"), EndsWith(" 2"));
    four.send(pipeline(command + ";GET a"));
    EXPECT_EQ(four.unread(), "GET a\n");
  }
}

TEST(SessionsOfGroups, MgetIsOneReadOnlyTransaction) {
  Conversation four(4);
  told(four, "SET a 1;INCR b");
  four.send("MGET a b c\n");
  ASSERT_EQ(four.asked.size(), 1U);
  const auto& request = std::get<machine::Request>(four.asked.front().content);
  EXPECT_EQ(std::get<machine::Transaction>(request.operation).steps.size(), 3U);
  EXPECT_EQ(told(four, ""), "[1 1 nil]");
}

TEST_F(Sessions, StringCommandsOfOneGroupAreSubmittedTogether) {
  EXPECT_TRUE(are_taken_at_once("GET a;SET a 5;INCR a;GET a;APPEND a x;INCR a;GET a;MSET a 1 b 2;GETDEL b"));
  EXPECT_EQ(answers(), "nil +OK :6 6 :2 -ERR value is not an integer or out of range 6x +OK 2");
}

TEST_F(Sessions, FewReadsOfLargeOrUnknownValuesArePendingAtOnce) {
  for (const auto size : {std::optional<std::size_t>(), std::optional(kArgumentBytesMax)}) {
    one_.replica_value_size = size;
    EXPECT_FALSE(are_taken_at_once("GET a;GETRANGE b 0 1;GET c;GET d"));
    EXPECT_EQ(one_.unread(), "GET d\n");
    EXPECT_THAT(answers(), EndsWith("nil nil"));
    EXPECT_EQ(one_.session().responder().reserved_bytes(), 0U);
  }
}

TEST_F(Sessions, ValuesThatTheReplicaUnderestimatesCannotFillMemory) {
  one_.talk(command_bytes({"SETRANGE", "a", "1000000", "x"}));
  // The connection's own recent writes would correct the estimate.
  for (int i = 0; i < 20; ++i) one_.talk("GET b\n");
  std::string gets;
  for (int i = 0; i < 200; ++i) gets += "GET a\n";
  const std::string said = one_.talk(gets);
  EXPECT_LT(said.size(), 50U << 20U);
  EXPECT_TRUE(said.ends_with("use a shorter pipeline\r\n"));
}

}  // namespace
}  // namespace pawl::real::resp
