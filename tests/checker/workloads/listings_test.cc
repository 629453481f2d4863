// Goal: listings of sequences are judged group by group, next to the sequences themselves. Method: stories of
// a few lines, each bad one next to a good one.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/check.h"
#include "checker/history/event_reader.h"

namespace pawl::checker {
namespace {

using ::testing::HasSubstr;

std::string line(int process, const std::string& type, const std::string& f, const std::string& value,
                 int group) {
  return "{:process " + std::to_string(process) + ", :type :" + type + ", :f :" + f + ", :value " + value +
         ", :group " + std::to_string(group) + "}\n";
}
std::string done(const std::string& f, const std::string& asked, const std::string& answer, int group = 1) {
  return line(0, "invoke", f, asked, group) + line(0, "ok", f, answer, group);
}
std::string next(const std::string& name, int number, int group = 1) {
  return done("next", "[\"" + name + "\" nil]", "[\"" + name + "\" " + std::to_string(number) + "]", group);
}
std::string change(const std::string& f, const std::string& name) {
  return done(f, "[\"" + name + "\" nil]", "[\"" + name + "\" nil]");
}
std::string list(const std::string& names, int group = 1) { return done("list", "nil", names, group); }

/// Empty if all is right.
std::string fault(const std::string& text) {
  auto history = read_history(ByteSource::memory(text));
  EXPECT_TRUE(history.has_value()) << (history ? "" : history.error().what);
  const auto result = check(*history, CheckOptions{});
  EXPECT_TRUE(result.has_value()) << (result ? "" : result.error().what);
  if (!result) return "refused";
  EXPECT_EQ(result->model, "sequencer");
  EXPECT_EQ(result->verdict == Verdict::Linearizable, result->reason.empty());
  return result->reason;
}

TEST(Listings, HaveWhatIsThereAllTheTime) {
  EXPECT_EQ(fault(next("a", 1) + next("b", 1) + list("[\"a\" \"b\"]")), "");
  EXPECT_THAT(fault(next("a", 1) + next("b", 1) + list("[\"b\"]")), HasSubstr("omits \"a\""));
  EXPECT_EQ(fault(list("[]") + next("a", 1)), "") << "it may have been made by its first number";
  EXPECT_EQ(fault(next("a", 1) + line(7, "invoke", "delete", "[\"a\" nil]", 1) + list("[]")), "")
      << "the delete may have taken effect";
}

TEST(Listings, HaveNothingThatIsNotThere) {
  const std::string life = change("create", "a") + next("a", 1) + change("delete", "a");
  EXPECT_EQ(fault(life + list("[]")), "");
  EXPECT_THAT(fault(life + list("[\"a\"]")), HasSubstr("had been deleted"));
  EXPECT_THAT(fault(list("[\"a\"]") + life), HasSubstr("had not been created yet"));
  EXPECT_EQ(fault(list("[\"older\"]") + life), "") << "nobody knows what was there before";
  EXPECT_EQ(fault(life + line(7, "invoke", "create", "[\"a\" nil]", 1) + list("[\"a\"]")), "");
}

TEST(Listings, AreOfOneGroup) {
  const std::string both = next("a", 1, 1) + next("b", 1, 2);
  EXPECT_EQ(fault(both + list("[\"a\"]", 1) + list("[\"b\"]", 2)), "");
  EXPECT_THAT(fault(both + list("[\"a\" \"b\"]", 1)),
              HasSubstr("a listing of group 1 contains \"b\", which belongs to group 2"));
  EXPECT_EQ(fault(both + next("b", 2, 1) + list("[\"a\"]", 1)), "") << "b moved, nobody knows when";
}

TEST(Listings, LeaveTheSequencesToTheirModel) {
  EXPECT_THAT(fault(next("a", 1) + next("a", 1) + list("[\"a\"]")), HasSubstr("1"));
}

}  // namespace
}  // namespace pawl::checker
