// Runs every story of tests/raft/*.txt. tests/raft/story_runner.h has the options.

#include <gtest/gtest.h>

#include "tests/raft/environment.h"
#include "tests/raft/story_runner.h"

namespace pawl::raft::story {
namespace {

std::string replay_fresh(const std::string& text) {
  Environment environment;
  return replay(text, [&](const Command& command) { return environment.run(command); });
}

std::vector<std::filesystem::path> stories() { return stories_in(PAWL_SOURCE_DIR "/tests/raft"); }

class Story : public testing::TestWithParam<std::filesystem::path> {};

TEST_P(Story, prints_what_it_says) { expect_as_written(GetParam(), replay_fresh); }

INSTANTIATE_TEST_SUITE_P(All, Story, testing::ValuesIn(stories()),
                         [](const auto& it) { return it.param.stem().string(); });

TEST(Stories, are_at_least_eighty) { EXPECT_GE(stories().size(), 80U); }

}  // namespace
}  // namespace pawl::raft::story

int main(int count, char** arguments) {
  return pawl::raft::story::run_stories(count, arguments, pawl::raft::story::replay_fresh);
}
