# Simulated histories, judged from their files.
foreach(scenario sequences_and_locks keys old_cluster small)
  add_test(NAME judged_${scenario}_test
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/judge_simulations $<TARGET_FILE:pawl-sim> $<TARGET_FILE:pawl-check>
                   ${CMAKE_SOURCE_DIR}/scenarios/${scenario}.textproto 25)
  set_tests_properties(judged_${scenario}_test PROPERTIES LABELS campaign TIMEOUT 300)
endforeach()
