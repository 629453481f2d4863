#pragma once
// Runs the stories of a directory (tests/raft/story.h) as tests.
//   PROGRAM            compares what each prints with what it says it prints
//   PROGRAM --rewrite  writes what is printed into the files, to be read critically
//   PROGRAM FILE...    runs a story and prints it

#include <filesystem>
#include <string>
#include <vector>

namespace pawl::raft::story {

/// Runs a story's text in a new environment.
using Replay = std::string (*)(const std::string& text);

std::vector<std::filesystem::path> stories_in(const std::filesystem::path& directory);
void expect_as_written(const std::filesystem::path& story, Replay replay_text);
int run_stories(int count, char** arguments, Replay replay_text);

}  // namespace pawl::raft::story
