find_package(fmt REQUIRED)

pawl_test(commit_story_test environment.cc story_test.cc text.cc ../raft/story.cc ../raft/story_runner.cc
          LIBS pawl_node pawl_recovery fmt::fmt LABELS core)
