// Goal: the table of commands is sound and is all that anybody needs to know: each command is found by its
// name, every document names it, and patterns mean what they mean in Redis. Method: the table is walked
// through.

#include "real/redis/commands.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace pawl::real::resp {
namespace {

TEST(Commands, AreFoundInAnyCaseAndOnce) {
  std::set<std::string_view> names;
  for (const CommandFacts& command : commands()) {
    EXPECT_EQ(find_command(command.name), &command);
    EXPECT_EQ(find_command(upper(command.name)), &command);
    EXPECT_TRUE(names.insert(command.name).second) << command.name;
    EXPECT_EQ(command.first_key == 0, command.key_step == 0) << command.name;
  }
  EXPECT_EQ(find_command("hset"), nullptr);
}

TEST(Commands, CountTheirWordsAsRedisDoes) {
  EXPECT_TRUE(find_command("get")->takes(2));
  EXPECT_FALSE(find_command("get")->takes(3));
  EXPECT_TRUE(find_command("del")->takes(2));
  EXPECT_TRUE(find_command("del")->takes(200));
  EXPECT_FALSE(find_command("del")->takes(1));
}

TEST(Commands, OthersSayWhatToWriteInstead) {
  for (const Advice& advice : advices()) {
    EXPECT_EQ(find_command(advice.name), nullptr) << advice.name;
    EXPECT_NE(unknown_command(upper(advice.name)).find(advice.text), std::string::npos);
  }
  EXPECT_NE(unknown_command("FLUSHALL").find("SCAN"), std::string::npos);
  EXPECT_TRUE(unknown_command("nothing").starts_with("ERR unknown command 'nothing'"));
}

TEST(Commands, PatternsAreThoseOfRedis) {
  for (const char* fitting :
       {"*", "orders", "or*", "*ers", "o*d*s", "o??ers", "[a-o]rders", "[^x]rders", "\\orders", "**"})
    EXPECT_TRUE(is_like("orders", fitting)) << fitting;
  for (const char* other : {"", "order", "orders?", "[^o]rders", "x*", "*x", "[p-z]rders", "o*x*s"})
    EXPECT_FALSE(is_like("orders", other)) << other;
  EXPECT_TRUE(is_like("", "*"));
  EXPECT_TRUE(is_like("a*b", "a\\*b"));
  EXPECT_FALSE(is_like("aXb", "a\\*b"));
  EXPECT_TRUE(is_like("a]b", "a[\\]]b"));
}

}  // namespace
}  // namespace pawl::real::resp
