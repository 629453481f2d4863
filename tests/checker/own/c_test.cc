// Goal: what C sees of the checker: every function, every kind of error, and no exception that leaves it.
// Method: as a program in C would use it. ci/package does the same with the library as it is installed.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <memory>
#include <stdexcept>
#include <string>

#include "checker/c/pawl_check.h"

namespace {

using ::testing::HasSubstr;

struct Free {
  void operator()(pawl_check* check) const { pawl_check_free(check); }
};
using Check = std::unique_ptr<pawl_check, Free>;

void add(const Check& check, const std::string& text) {
  EXPECT_EQ(pawl_check_add(check.get(), text.data(), text.size()), PAWL_CHECK_OK);
}

std::string operation(const std::string& f, const std::string& asked, const std::string& answer) {
  const auto event = [&](const std::string& type, const std::string& value) {
    return R"({"process":0,"type":")" + type + R"(","f":")" + f + R"(","value":)" + value + "}\n";
  };
  return event("invoke", asked) + event("ok", answer);
}

TEST(C, JudgesByANamedModel) {
  const Check check(pawl_check_new());
  EXPECT_EQ(pawl_check_set(check.get(), "model", "register"), PAWL_CHECK_OK);
  add(check, operation("write", "3", "3"));
  EXPECT_EQ(pawl_check_judge(check.get()), PAWL_CHECK_LINEARIZABLE);
  add(check, operation("read", "null", "4"));
  EXPECT_EQ(pawl_check_judge(check.get()), PAWL_CHECK_NOT_LINEARIZABLE) << "more can be added";
  EXPECT_THAT(pawl_check_report(check.get(), "text"),
              HasSubstr("not linearizable: 2 operations of register"));
  EXPECT_THAT(pawl_check_report(check.get(), "json"), HasSubstr(R"("verdict":"not linearizable")"));
  EXPECT_THAT(pawl_check_report(check.get(), "edn"), HasSubstr(":valid? false"));
  EXPECT_THAT(pawl_check_report(check.get(), "html"), HasSubstr("<!doctype html>"));
  pawl_check_clear(check.get());
  add(check, operation("read", "null", "null"));
  EXPECT_EQ(pawl_check_judge(check.get()), PAWL_CHECK_LINEARIZABLE);
}

TEST(C, SaysWhatIsWrong) {
  const Check check(pawl_check_new());
  const auto expect = [&](int code, int expected, const char* what) {
    EXPECT_EQ(code, expected);
    EXPECT_THAT(pawl_check_error(check.get()), HasSubstr(what));
  };
  expect(pawl_check_set(check.get(), "model", "regster"), PAWL_CHECK_USAGE, "regster");
  expect(pawl_check_set(check.get(), "modle", "register"), PAWL_CHECK_USAGE,
         "the options are model, model-file");
  expect(pawl_check_set(check.get(), "nil-read", "x"), PAWL_CHECK_USAGE, "value, any");
  expect(pawl_check_set(check.get(), "deadline", "soon"), PAWL_CHECK_USAGE, "seconds");
  expect(pawl_check_set(check.get(), "init", "[1"), PAWL_CHECK_USAGE, "column");
  expect(pawl_check_set(check.get(), "table", "{:start 0}"), PAWL_CHECK_DAMAGED, "`steps`");
  expect(pawl_check_add_file(check.get(), "/no/such/file"), PAWL_CHECK_DAMAGED, "cannot read /no/such/file");
  EXPECT_EQ(pawl_check_report(check.get(), "text"), nullptr);
  EXPECT_THAT(pawl_check_error(check.get()), HasSubstr("no result yet"));
  add(check, "{\"process\": 0,\n \"type\": \"invoke\" 7 7}");
  expect(pawl_check_judge(check.get()), PAWL_CHECK_DAMAGED, "line 2");
}

// A counter that is told by how much.
int count(void* context, const char* state, const pawl_check_operation* operation,
          pawl_check_following* following) {
  ++*static_cast<int*>(context);
  if (std::strcmp(operation->f, "throw") == 0) throw std::runtime_error("from a step");
  if (std::strcmp(operation->f, "fail") == 0) return 7;
  if (std::strcmp(operation->f, "talk") == 0) pawl_check_follows(following, "no json", nullptr);
  if (std::strcmp(operation->f, "read") == 0) pawl_check_follows(following, state, state);
  if (std::strcmp(operation->f, "add") == 0) {
    const std::string sum = std::to_string(std::stoi(state) + std::stoi(operation->argument));
    pawl_check_follows(following, sum.c_str(), nullptr);
  }
  return 0;
}

TEST(C, AsksAFunction) {
  int asked = 0;
  const Check check(pawl_check_new());
  ASSERT_EQ(pawl_check_set_step(check.get(), "0", count, &asked, 0), PAWL_CHECK_OK);
  add(check, operation("add", "3", "null") + operation("add", "3", "null") + operation("read", "null", "6"));
  EXPECT_EQ(pawl_check_judge(check.get()), PAWL_CHECK_LINEARIZABLE);
  EXPECT_EQ(asked, 3) << "once for each operation in each state";
  add(check, operation("read", "null", "7"));
  EXPECT_EQ(pawl_check_judge(check.get()), PAWL_CHECK_NOT_LINEARIZABLE);
  for (const auto& [f, what] :
       {std::pair("fail", "returned 7"), {"talk", "no json"}, {"throw", "from a step"}}) {
    pawl_check_clear(check.get());
    add(check, operation(f, "1", "1"));
    EXPECT_GE(pawl_check_judge(check.get()), PAWL_CHECK_USAGE) << f;
    EXPECT_THAT(pawl_check_error(check.get()), HasSubstr(what));
  }
  EXPECT_EQ(pawl_check_set_step(check.get(), "{", count, &asked, 0), PAWL_CHECK_USAGE);
}

}  // namespace
