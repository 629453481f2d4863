find_package(fmt REQUIRED)
find_package(rapidcheck REQUIRED)

pawl_test(raft_interaction_test disk.cc environment.cc interaction_test.cc render.cc story.cc story_runner.cc verbs.cc
          LIBS pawl_raft fmt::fmt LABELS core)
pawl_test(raft_safety_test chaos.cc disk.cc render.cc safety_test.cc LIBS pawl_raft fmt::fmt rapidcheck rapidcheck_gtest
          LABELS core)
pawl_test(raft_parts_test limits_test.cc log_test.cc proven_members_test.cc quorum_test.cc LIBS pawl_raft LABELS core)
