// Goal: a model that is a program judges as any other; one that dies, hangs, talks nonsense or remembers is
// named, with what to do, and never makes a verdict. Method: run pawl-check with small models in shell and
// Python.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "tests/checker/in_a_folder.h"
#include "tests/checker/run_command.h"

namespace {

using pawl::checker::testing::Outcome;
using pawl::checker::testing::run_command;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr const char* kHistory =
    "[0 :invoke :write 1] [1 :invoke :write 2] [0 :ok :write 1] [1 :info :write 2]\n"
    "[0 :invoke :read] [0 :ok :read 1] [0 :invoke :read] [0 :ok :read 2]\n";
constexpr const char* kBad = "[0 :invoke :read] [0 :ok :read 1]\n";

// A register; `{}` stands for what it does first of all with every question.
std::string model(const std::string& before) {
  return "import json, sys, time\n"
         "for count, line in enumerate(sys.stdin):\n"
         "  asked = json.loads(line)\n"
         "  reply = {'state': None} if asked['ask'] == 'start' else {'state': asked['argument']}\n"
         "  if asked.get('f') == 'read': reply = {'state': asked['state'], 'answer': asked['state']}\n"
         "  " +
         before +
         "\n"
         "  print(json.dumps(reply), flush=True)\n";
}

class Program : public pawl::checker::testing::InAFolder {
 protected:
  Outcome check(const std::string& command, const std::string& flags = "",
                const std::string& text = kHistory) {
    return run_command(PAWL_BIN_DIR "/pawl-check --quiet " + flags + " --model-command '" + command + "' " +
                       write("history.edn", text));
  }
  Outcome check_python(const std::string& before, const std::string& flags = "",
                       const std::string& text = kHistory) {
    return check("python3 " + write("model.py", model(before)), flags, text);
  }
};

TEST_F(Program, Judges) {
  const Outcome good = check_python("pass");
  EXPECT_EQ(good.code, 0) << good.text;
  const Outcome bad = check_python("pass", "", std::string(kHistory) + kBad);
  EXPECT_EQ(bad.code, 1) << bad.text;
  EXPECT_THAT(bad.text, HasSubstr("It is minimal"));
  const Outcome page = check_python("pass", "--html " + (folder_ / "page.html").string());
  EXPECT_EQ(page.code, 0) << page.text;
  EXPECT_TRUE(std::filesystem::exists(folder_ / "page.html"));
}

TEST_F(Program, IsToldWhoAsksIfItWants) {
  const std::string lock =
      "if asked['ask'] == 'start': reply = {'state': 'free', 'sees': ['process']}\n"
      "  elif asked['f'] == 'acquire': reply = {'state': asked['process']} if asked['state'] == 'free' else "
      "[]\n"
      "  else: reply = {'state': 'free'} if asked['state'] == asked['process'] else []";
  const std::string acquired = "[0 :invoke :acquire] [0 :ok :acquire] ";
  EXPECT_EQ(check_python(lock, "", acquired + "[0 :invoke :release] [0 :ok :release]").code, 0);
  EXPECT_EQ(check_python(lock, "", acquired + "[1 :invoke :release] [1 :ok :release]").code, 1);
}

TEST_F(Program, IsNamedWhenItFails) {
  const auto expect = [](const Outcome& outcome, const std::string& what) {
    EXPECT_EQ(outcome.code, 65) << outcome.text;
    EXPECT_THAT(outcome.text, AllOf(HasSubstr("the model `"), HasSubstr(what)));
  };
  expect(check("no-such-program"), "cannot be started");
  expect(check_python("if count == 2: sys.exit(3)"), "it exited with code 3 after 2 responses");
  expect(check_python("if count == 2: raise ValueError('a word of its own')"), "a word of its own");
  expect(check_python("if count == 2: time.sleep(99)", "--deadline 2"), "no response within 1 s");
  expect(check_python("if count == 2: reply = None"), "got the response null: the next state is missing");
  expect(check_python("if count == 0: reply = 7"),
         "the start request got the response 7: expected {\"state\":S}");
  expect(check_python("if count == 2: print('debugging')"), "which is not valid JSON");
  // Both lines in one write: one that comes later may be taken for the next answer.
  expect(check_python("sys.stdout.write(2 * (json.dumps(reply) + '\\n'))"),
         "it wrote more than one line for a request");
  expect(check_python("if asked.get('f') == 'write': reply = {'state': count}"),
         "must depend only on its request");
}

// Whether a process of this number still does something: of one that has ended the command line is empty.
bool is_running(const std::string& pid) {
  std::ifstream file("/proc/" + pid + "/cmdline");
  return file.peek() != std::ifstream::traits_type::eof();
}

TEST_F(Program, LeavesNobodyBehind) {
  const std::string pid_file = (folder_ / "pid").string();
  const std::string hangs = "echo $$ > " + pid_file + "\nread line; echo '{\"state\":0}'\nexec sleep 99\n";
  EXPECT_EQ(check("sh " + write("model.sh", hangs), "--deadline 2").code, 65);
  std::string pid;
  ASSERT_TRUE(std::ifstream(pid_file) >> pid);
  for (int i = 0; i < 100 && is_running(pid); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  EXPECT_FALSE(is_running(pid));
}

TEST_F(Program, GoesWithoutWhatIsOfNamedModels) {
  EXPECT_EQ(check("cat", "--init 3").code, 64);
  EXPECT_EQ(check("cat", "--model register").code, 64);
  EXPECT_EQ(check("cat", "--model-file x").code, 64);
}

}  // namespace
