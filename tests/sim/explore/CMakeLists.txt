pawl_test(sim_explore_test equal_forms_test.cc raft_world_test.cc search_test.cc small_world_test.cc COMPUTES LIBS pawl_explore pawl_sim_cli LABELS sim)
pawl_test(sim_explore_story_test story_test.cc LIBS pawl_explore LABELS sim)
add_dependencies(sim_explore_story_test raft_interaction_test)
