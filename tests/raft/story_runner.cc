#include "tests/raft/story_runner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <sstream>
#include <stdexcept>

#include "core/base/check.h"

namespace pawl::raft::story {
namespace {

bool rewrites = false;

std::string contents(const std::filesystem::path& path) {
  std::ifstream file(path);
  if (!file) throw std::runtime_error("cannot read " + path.string());
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

[[noreturn]] void throw_check(const CheckFailure& failure) {
  throw std::runtime_error(std::string("failed check: ") + failure.fact);
}

}  // namespace

std::vector<std::filesystem::path> stories_in(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> found;
  for (const auto& it : std::filesystem::directory_iterator(directory))
    if (it.path().extension() == ".txt" && it.path().filename() != "CMakeLists.txt")
      found.push_back(it.path());
  std::ranges::sort(found);
  return found;
}

void expect_as_written(const std::filesystem::path& story, Replay replay_text) {
  const std::string expected = contents(story);
  const std::string actual = replay_text(expected);
  EXPECT_EQ(actual.find("broken at"), std::string::npos) << actual;
  EXPECT_EQ(actual.find("error:"), std::string::npos) << actual;
  if (rewrites)
    std::ofstream(story) << actual;
  else
    EXPECT_EQ(actual, expected)
        << "if the new output is right, run this program with --rewrite and read the difference";
}

int run_stories(int count, char** arguments, Replay replay_text) {
  testing::InitGoogleTest(&count, arguments);
  set_check_handler(throw_check);
  std::vector<std::string> files;
  for (int place = 1; place < count; ++place) {
    const std::string argument = arguments[place];
    if (argument == "--rewrite")
      rewrites = true;
    else
      files.push_back(argument);
  }
  for (const std::string& file : files) std::cout << replay_text(contents(file));
  return files.empty() ? RUN_ALL_TESTS() : 0;
}

}  // namespace pawl::raft::story
