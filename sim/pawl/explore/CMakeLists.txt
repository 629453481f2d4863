# The exhaustive search: what knows no pawl in sim/explore, the small world of Raft here.
pawl_library(pawl_explore
  bounds.cc canonical.cc facts.cc ghost.cc node.cc opening.cc promise.cc raft_steps.cc raft_world.cc story.cc universe.cc
  LIBS pawl_sim pawl_node fmt::fmt)
pawl_hot(pawl_explore)
set_target_properties(pawl_explore PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 12)
