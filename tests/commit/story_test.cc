// Runs every story of tests/commit/*.txt. tests/raft/story_runner.h has the options.

#include <gtest/gtest.h>

#include "tests/commit/environment.h"
#include "tests/raft/story_runner.h"

namespace pawl::commit::story {
namespace {

std::string replay_fresh(const std::string& text) {
  Environment environment;
  return raft::story::replay(text, [&](const Command& command) { return environment.run(command); });
}

class CommitStory : public testing::TestWithParam<std::filesystem::path> {};

TEST_P(CommitStory, PrintsWhatItSays) { raft::story::expect_as_written(GetParam(), replay_fresh); }

INSTANTIATE_TEST_SUITE_P(All, CommitStory,
                         testing::ValuesIn(raft::story::stories_in(PAWL_SOURCE_DIR "/tests/commit")),
                         [](const auto& it) { return it.param.stem().string(); });

}  // namespace
}  // namespace pawl::commit::story

int main(int count, char** arguments) {
  return pawl::raft::story::run_stories(count, arguments, pawl::commit::story::replay_fresh);
}
