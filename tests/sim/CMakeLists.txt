pawl_test(sim_parts_test choices_test.cc disk_image_test.cc disk_test.cc floors_test.cc network_test.cc plain_scenario_test.cc scenario_test.cc story_test.cc time_test.cc trace_test.cc
          LIBS pawl_under_test LABELS sim)
pawl_test(sim_oracles_test attention_test.cc between_groups_test.cc bounds_test.cc claims_kept_test.cc judgement_test.cc live_history_test.cc
          log_book_test.cc oracles_test.cc promises_test.cc quotas_test.cc responses_test.cc service_test.cc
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
pawl_test(sim_programs_test driver_history_test.cc programs/conversation_test.cc
  programs/fault_scheduler_test.cc programs/phases_test.cc programs/rules_test.cc programs/verdict_test.cc
          LIBS pawl_sim_programs LABELS sim)
pawl_test(sim_whole_files_test whole_files_test.cc COMPUTES LIBS pawl_under_test LABELS sim)
pawl_exhaustive_case(sim_runs_test Runs.EveryShippedScenarioIsCleanAndNotEmpty:Runs.AnEditedListRuns)
pawl_exhaustive_case(sim_whole_files_test WholeFiles.NoFlippedBitTakesAnythingAway)
pawl_test(sim_named_values_test named_values_test.cc LIBS pawl_sim LABELS sim)
pawl_test(sim_search_test search/cause_test.cc search/minimize_test.cc LIBS pawl_under_test LABELS sim threads)
pawl_test(sim_program_test program_test.cc LIBS pawl_under_test LABELS sim threads)
if(NOT PAWL_SANITIZE)
  pawl_test(sim_memory_test memory_test.cc ${CMAKE_SOURCE_DIR}/sim/main/memory.cc LIBS Threads::Threads LABELS sim)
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

add_test(NAME sim_external_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/programs/external_test.py $<TARGET_FILE:pawl-sim>
                                        Supervisor Errors)
add_test(NAME sim_external_runs COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/programs/external_test.py $<TARGET_FILE:pawl-sim>
                                        Workloads Faults Commands)
add_test(NAME sim_external_campaign COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/programs/campaign_test.py $<TARGET_FILE:pawl-sim>)
set_tests_properties(sim_external_test PROPERTIES LABELS sim TIMEOUT 900 SKIP_RETURN_CODE 77)
set_tests_properties(sim_external_runs sim_external_campaign PROPERTIES LABELS campaign TIMEOUT 3600 SKIP_RETURN_CODE 77)

# external_test(NAME SCRIPT LABEL [CLASS...])
function(external_test name script label)
  add_test(NAME ${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/programs/${script} $<TARGET_FILE:pawl-sim> ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 1800 SKIP_RETURN_CODE 77)
endfunction()
external_test(sim_supervisor_test supervisor_test.py sim Machine Disk)
if(TARGET PkgConfig::seccomp)
  find_package(nlohmann_json REQUIRED)
  pawl_program(call-table programs/call_table.cc LIBS pawl_supervisor nlohmann_json::nlohmann_json)
  external_test(sim_calls_test calls_test.py sim)
  set_tests_properties(sim_calls_test PROPERTIES REQUIRED_FILES $<TARGET_FILE:call-table>)
endif()
external_test(sim_supervisor_campaign supervisor_test.py campaign Slow)
external_test(sim_servers_test servers_test.py sim Examples
              Sockets.test_the_host_is_simulated Verdicts.test_a_history_finds_lost_writes_and_shrinks)
external_test(sim_servers_campaign servers_test.py campaign Sockets Verdicts Slow)
external_test(sim_copied_files_campaign copied_files_test.py campaign)
external_test(sim_variation_test variation_test.py sim Quick)
external_test(sim_variation_campaign variation_test.py campaign Slow)
external_test(sim_cpython_campaign cpython_test.py campaign)
# The step `servers` of ci/test runs the other classes, and popular_servers_test.py.
external_test(sim_clients_test clients_test.py sim Quick)
external_test(sim_client_claims_test client_claims_test.py sim)
external_test(sim_verdicts_test verdicts_test.py sim Quick)
external_test(sim_verdicts_campaign verdicts_test.py campaign Slow)
external_test(sim_verdict_table_test verdict_table_test.py sim Quick)
external_test(sim_verdict_table_campaign verdict_table_test.py campaign Slow)
external_test(sim_judging_test judging_test.py sim Quick)
external_test(sim_judging_campaign judging_test.py campaign Slow Members)
external_test(sim_clusters_test clusters_test.py sim Leaders.test_a_sign_aims_the_faults_and_without_one_they_go_round
              Kinds.test_an_outage_is_one_fault_with_slow_clients
              Actions.test_members_come_and_go_in_order_and_the_clients_follow)
external_test(sim_clusters_campaign clusters_test.py campaign Leaders Kinds Actions Defaults)
external_test(sim_faults_test faults_test.py sim Partial Rules Load)
external_test(sim_faults_campaign faults_test.py campaign AsOnLinux Burst Plan)
external_test(sim_costs_test costs_test.py sim Cache)
external_test(sim_costs_campaign costs_test.py campaign Costs Slow)
external_test(sim_properties_test properties_test.py sim Quick)
external_test(sim_properties_campaign properties_test.py campaign Queries)
external_test(sim_containers_test containers_test.py sim Quick)
external_test(sim_compose_test containers_test.py sim Compose.test_keys)
external_test(sim_services_test compose_test.py sim Runtime)
external_test(sim_mounts_test own_files_test.py sim Mounts)
# The step `install` of ci/test puts Compose 2 there.
set_tests_properties(sim_compose_test sim_services_test sim_mounts_test PROPERTIES SKIP_REGULAR_EXPRESSION "OK \\(skipped=" ENVIRONMENT_MODIFICATION
                     PATH=path_list_prepend:${CMAKE_SOURCE_DIR}/build/servers/docker-compose/bin)
external_test(sim_containers_campaign containers_test.py campaign Sources)
external_test(sim_failures_test failures_test.py sim Quick Minimal.test_faults_of_a_server
              Minimal.test_an_exit_with_another_error_is_no_smaller_failure)
external_test(sim_failures_campaign failures_test.py campaign Slow Minimal)
external_test(sim_inspection_test inspection_test.py sim Quick)
external_test(sim_inspection_campaign inspection_test.py campaign Slow)
external_test(sim_host_test host_test.py sim)
external_test(sim_sites_test sites_test.py sim Quick)
external_test(sim_sites_campaign sites_test.py campaign Slow)
external_test(sim_requests_test requests_test.py sim Quick.test_http Quick.test_redis Quick.test_a_wrong_aim_is_refused)
external_test(sim_judged_requests_test requests_test.py sim Judging)
external_test(sim_requests_campaign requests_test.py campaign Quick Slow)
external_test(sim_races_test races_test.py sim Quick)
external_test(sim_races_campaign races_test.py campaign Slow)
external_test(sim_timed_waits_test timed_waits_test.py sim)
external_test(sim_user_files_test user_files_test.py sim)
external_test(sim_own_files_test own_files_test.py sim OwnFiles)
external_test(sim_own_limits_test own_limits_test.py sim)
external_test(sim_power_cut_test power_cut_test.py sim Rules)
external_test(sim_power_cut_campaign power_cut_test.py campaign MoreRules RealExt4)
external_test(sim_classic_bugs_campaign classic_bugs_test.py campaign Quick Slow)
set_tests_properties(sim_classic_bugs_campaign PROPERTIES TIMEOUT 3600)
external_test(sim_servers_acceptance_campaign servers_acceptance_test.py campaign)
set_tests_properties(sim_servers_acceptance_campaign PROPERTIES TIMEOUT 3600)
if(PAWL_REAL AND NOT PAWL_SANITIZE)
  external_test(sim_pawld_test ../../system/system_test.py sim Quick.test_one_seed)
  external_test(sim_pawld_campaign ../../system/system_test.py campaign Quick.test_the_planted_bugs_apply Slow
                Regressions OwnApplication)
  external_test(sim_pawld_sites_campaign ../../system/system_test.py campaign Sites)
  set_tests_properties(sim_pawld_campaign sim_pawld_sites_campaign PROPERTIES TIMEOUT 5400)
  set_tests_properties(sim_pawld_test sim_pawld_campaign sim_pawld_sites_campaign
                       PROPERTIES REQUIRED_FILES "$<TARGET_FILE:pawld>;$<TARGET_FILE:pawl>")
endif()
external_test(sim_runtimes_test runtimes_test.py sim Quick)
# The step `clients` of ci/test provides the .NET SDK.
external_test(sim_slow_runtimes_test runtimes_test.py clients Slow)

# Static, because the simulator starts it thousands of times. It runs under the supervisor, so it has no sanitizer.
find_package(nlohmann_json REQUIRED)
pawl_program(raft-node programs/raft_node.cc LIBS nlohmann_json::nlohmann_json)
target_compile_options(raft-node PRIVATE -O1 -g0 -fno-sanitize=all
                       $<$<BOOL:${PAWL_FUZZ}>:-fno-sanitize-coverage=inline-8bit-counters,pc-table>)
target_link_options(raft-node PRIVATE -static -fno-sanitize=all)
external_test(sim_workloads_test workloads_test.py sim Lies Messages Aiming Maelstrom)
external_test(sim_workloads_campaign workloads_test.py campaign Slow)
external_test(sim_raft_campaign raft_campaign.py campaign)
set_tests_properties(sim_raft_campaign PROPERTIES TIMEOUT 5400)
set_tests_properties(sim_workloads_test sim_workloads_campaign sim_raft_campaign
                     PROPERTIES REQUIRED_FILES $<TARGET_FILE:raft-node>)
