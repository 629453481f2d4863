pawl_test(sim_parts_test choices_test.cc disk_image_test.cc disk_test.cc floors_test.cc network_test.cc plain_scenario_test.cc scenario_test.cc story_test.cc time_test.cc trace_test.cc
          LIBS pawl_under_test LABELS sim)
pawl_test(sim_oracles_test answers_test.cc attention_test.cc between_groups_test.cc bounds_test.cc claims_kept_test.cc judgement_test.cc live_history_test.cc
          log_book_test.cc oracles_test.cc promises_test.cc quotas_test.cc service_test.cc
          lease_promises_test.cc member_changes_test.cc pipeline_order_test.cc
          LIBS pawl_under_test LABELS sim)
if(PAWL_MARKS)
  pawl_test(sim_marks_test marks_test.cc LIBS pawl_under_test LABELS sim)
endif()
find_package(rapidcheck REQUIRED)
pawl_test(sim_model_test model_test.cc LIBS pawl_under_test rapidcheck rapidcheck_gtest LABELS sim)
set_tests_properties(sim_model_test PROPERTIES ENVIRONMENT "RC_PARAMS=max_success=300")
pawl_test(sim_runs_test runs_test.cc COMPUTES LIBS pawl_under_test LABELS sim)
pawl_test(sim_any_system_test any_system_test.cc LIBS pawl_sim pawl_sim_scenario LABELS sim)
pawl_test(sim_whole_files_test whole_files_test.cc COMPUTES LIBS pawl_under_test LABELS sim)
pawl_exhaustive_case(sim_runs_test Runs.EveryShippedScenarioIsCleanAndNotEmpty)
pawl_exhaustive_case(sim_whole_files_test WholeFiles.NoFlippedBitTakesAnythingAway)
pawl_test(sim_search_test search/cause_test.cc search/minimize_test.cc LIBS pawl_under_test LABELS sim threads)
pawl_test(sim_program_test program_test.cc LIBS pawl_under_test LABELS sim threads)
if(NOT PAWL_SANITIZE)
  pawl_test(sim_memory_test memory_test.cc ${CMAKE_SOURCE_DIR}/sim/pawl/memory.cc LIBS Threads::Threads LABELS sim)
endif()
add_dependencies(sim_program_test pawl-sim)

pawl_program(faulty-sim faulty_system.cc LIBS pawl_sim_cli pawl_sim_scenario)
pawl_cold(faulty-sim)
add_dependencies(threaded_tests faulty-sim)
add_test(NAME sim_faulty_system_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/faulty_system_test.py $<TARGET_FILE:faulty-sim>)
set_tests_properties(sim_faulty_system_test PROPERTIES LABELS "sim;threads" TIMEOUT 900)
# It crashes on purpose, and expects the report in the output.
set_tests_properties(sim_faulty_system_test PROPERTIES ENVIRONMENT ASAN_OPTIONS=log_path=stderr)

# The timeline as a person meets it, in a real browser (ci/install test); without one this test fails.
add_test(NAME sim_timeline_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/timeline_test.py $<TARGET_FILE:pawl-sim>)
set_tests_properties(sim_timeline_test PROPERTIES LABELS page TIMEOUT 300)
add_subdirectory(explore)

add_test(NAME sim_external_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/external/external_test.py $<TARGET_FILE:pawl-sim>)
add_test(NAME sim_external_campaign COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/external/campaign_test.py $<TARGET_FILE:pawl-sim>)
set_tests_properties(sim_external_test PROPERTIES LABELS sim TIMEOUT 900 SKIP_RETURN_CODE 77)
set_tests_properties(sim_external_campaign PROPERTIES LABELS campaign TIMEOUT 3600 SKIP_RETURN_CODE 77)

# external_test(NAME SCRIPT LABEL [CLASS...])
function(external_test name script label)
  add_test(NAME ${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/external/${script} $<TARGET_FILE:pawl-sim> ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 1800 SKIP_RETURN_CODE 77)
endfunction()
external_test(sim_supervisor_test supervisor_test.py sim Machine Disk)
if(TARGET PkgConfig::seccomp)
  find_package(nlohmann_json REQUIRED)
  pawl_program(call-table external/call_table.cc LIBS pawl_supervisor nlohmann_json::nlohmann_json)
  external_test(sim_calls_test calls_test.py sim)
endif()
external_test(sim_supervisor_campaign supervisor_test.py campaign Slow)
external_test(sim_servers_test servers_test.py sim Examples
              Sockets.test_the_host_is_simulated Verdicts.test_a_history_finds_lost_writes_and_shrinks)
external_test(sim_servers_campaign servers_test.py campaign Sockets Verdicts Slow)
external_test(sim_servers_acceptance_campaign servers_acceptance_test.py campaign)
set_tests_properties(sim_servers_acceptance_campaign PROPERTIES TIMEOUT 3600)
if(PAWL_REAL AND NOT PAWL_SANITIZE)
  external_test(sim_pawld_test ../../system/system_test.py sim Quick)
  external_test(sim_pawld_campaign ../../system/system_test.py campaign Slow Regressions OwnApplication)
  set_tests_properties(sim_pawld_campaign PROPERTIES TIMEOUT 5400)
endif()
external_test(sim_runtimes_test runtimes_test.py sim Quick)
# The step `clients` of ci/test provides the .NET SDK.
external_test(sim_slow_runtimes_test runtimes_test.py clients Slow)

# Static, because the simulator starts it thousands of times. It runs under the supervisor, so it has no sanitizer.
find_package(nlohmann_json REQUIRED)
pawl_program(raft-node external/raft_node.cc LIBS nlohmann_json::nlohmann_json)
target_compile_options(raft-node PRIVATE -O1 -g0 -fno-sanitize=all
                       $<$<BOOL:${PAWL_FUZZ}>:-fno-sanitize-coverage=inline-8bit-counters,pc-table>)
target_link_options(raft-node PRIVATE -static -fno-sanitize=all)
external_test(sim_workloads_test workloads_test.py sim Lies Messages Aiming Maelstrom)
external_test(sim_workloads_campaign workloads_test.py campaign Slow)
external_test(sim_raft_campaign raft_campaign.py campaign)
set_tests_properties(sim_raft_campaign PROPERTIES TIMEOUT 5400)
