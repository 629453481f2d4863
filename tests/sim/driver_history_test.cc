#include "sim/programs/service/driver_history.h"

#include <gtest/gtest.h>

#include "checker/history/event_reader.h"
#include "sim/linux/base/cannot_simulate.h"

namespace pawl::sim::external {
namespace {

TEST(DriverHistory, TakesTheMapsThatTheCheckerReads) {
  const std::string json_ok = R"({"type": "ok", "f": "write", "value": "a\"}"})";
  const std::string edn_ok = R"({:type :ok :f :write :value "a\"}"})";
  const std::pair<std::string, std::string> rows[] = {
      {R"({"type":"invoke","f":"write","value":"a\"}"})", json_ok},
      {R"( { "type" : "invoke" , "f" : "write" , "value" : "\u0061\"}", "time": 9.5, "x": [{}] })", json_ok},
      {"\xef\xbb\xbf"
       R"({"type": "invoke", "f": "write", "value": "a\"}"})"
       "\r",
       json_ok + "\r"},
      {R"({:type :invoke, :f :write, :value "a\"}", :at #inst "2027", :set #{1}, :n ##NaN})", edn_ok},
      {R"(#jepsen.history.Op{:type :invoke :f :write :value "a\"}"})", edn_ok},
      {R"({:type :invoke :f :write :value #_ 1 "a\"}" :letter \} :meta ^:a b})", edn_ok},
      {"; a comment\n \n"
       R"({:type :invoke :f :write :value "a\"}"} ; another)",
       edn_ok},
  };
  for (const auto& [invoke, ok] : rows) {
    SCOPED_TRACE(invoke);
    DriverHistory history;
    history.append("c1", invoke + "\n", SimTime{1});
    history.append("c1", ok, SimTime{2});
    EXPECT_EQ(history.finish("c1", SimTime{2}), "");
    const std::vector<ToldCall> told = history.take_ended_calls();
    ASSERT_EQ(told.size(), 1U);
    EXPECT_EQ(told[0].body, "a\"}");
    EXPECT_EQ(told[0].reply, "a\"}");
    const auto read = checker::read_history(checker::ByteSource::memory(history.text()));
    ASSERT_TRUE(read) << read.error().what;
    EXPECT_EQ(read->operations.size(), 1U);
  }
}

TEST(DriverHistory, RefusesALineThatIsNotOneWholeEvent) {
  for (const std::string line :
       {"hello", "{}", "[0 :invoke :read]", "{:type :invoke :f}", "{:type :invoke :f :read",
        R"({"type": "invoke", "f": "re)", "{:type :invoke :f :read :value [1}}",
        "{:type :invoke :f :read} {:type :ok :f :read}"}) {
    SCOPED_TRACE(line);
    DriverHistory history;
    history.append("c1", line, SimTime{1});
    EXPECT_EQ(history.finish("c1", SimTime{1}), line);
    EXPECT_THROW(history.append("c1", line + "\n", SimTime{2}), CannotSimulate);
  }
}

}  // namespace
}  // namespace pawl::sim::external
