# The etcd adapter of pawld on a simulated cluster.
if(NOT TARGET pawl_real_etcd)
  return()
endif()
pawl_program(pawl-etcd-sim generator.cc history.cc main.cc reference.cc simulated_port.cc users.cc watch_check.cc
             LIBS pawl_real_etcd pawl_under_test pawl_sim_cli pawl_version)
pawl_cold(pawl-etcd-sim)
if(PAWL_MARKS)
  add_test(NAME etcd_sim_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/campaign_test.py $<TARGET_FILE:pawl-etcd-sim>)
  set_tests_properties(etcd_sim_test PROPERTIES LABELS campaign TIMEOUT 900)
endif()
