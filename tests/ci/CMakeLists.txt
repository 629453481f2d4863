# The scripts of ci/ that judge are themselves judged; and the kill campaign.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME ci_issued_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/issued_test.py)
set_tests_properties(ci_issued_test PROPERTIES LABELS ci TIMEOUT 60)

add_test(NAME ci_run_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run_test.py)
set_tests_properties(ci_run_test PROPERTIES LABELS ci TIMEOUT 300)

add_test(NAME ci_start_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/start_test.py)
set_tests_properties(ci_start_test PROPERTIES LABELS ci TIMEOUT 60)

add_test(NAME ci_marks_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/marks_test.py)
set_tests_properties(ci_marks_test PROPERTIES LABELS ci TIMEOUT 60)

add_test(NAME ci_fold_mutants_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/fold_mutants_test.py)
set_tests_properties(ci_fold_mutants_test PROPERTIES LABELS ci TIMEOUT 60)

add_test(NAME ci_mutants_tree_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants_tree_test.py)
set_tests_properties(ci_mutants_tree_test PROPERTIES LABELS ci TIMEOUT 300)

add_test(NAME ci_mutation_score_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/mutation_score_test.py)
set_tests_properties(ci_mutation_score_test PROPERTIES LABELS ci TIMEOUT 60)

add_test(NAME ci_lay_out_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lay_out_test.py)
set_tests_properties(ci_lay_out_test PROPERTIES LABELS ci TIMEOUT 60)
if(BOLT AND PAWL_LTO)
  # The build goes on when it could not be done: here it is noticed.
  add_test(NAME pawl_sim_is_laid_out COMMAND ${CMAKE_READELF} --sections $<TARGET_FILE:pawl-sim>)
  set_tests_properties(pawl_sim_is_laid_out PROPERTIES LABELS ci TIMEOUT 60 PASS_REGULAR_EXPRESSION "note.bolt_info")
endif()

add_test(NAME ci_verdict_test
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/verdict_test.py $<TARGET_FILE:pawl-check>)
set_tests_properties(ci_verdict_test PROPERTIES LABELS ci TIMEOUT 120)

add_test(NAME ci_first_difference_test
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/first_difference_test.py $<TARGET_FILE:pawl-sim>)
set_tests_properties(ci_first_difference_test PROPERTIES LABELS ci TIMEOUT 120)

# Each program says who it is, and which build.
foreach(program pawld pawl pawl-sim pawl-check pawl-load)
  if((PAWL_REAL OR program MATCHES "^pawl-(sim|check)$") AND (PAWL_BENCH OR NOT program STREQUAL "pawl-load"))
    add_test(NAME version_of_${program} COMMAND ${program} --version)
    set_tests_properties(version_of_${program} PROPERTIES LABELS ci TIMEOUT 60
                         PASS_REGULAR_EXPRESSION "^${program} ${PROJECT_VERSION}(\\+[0-9a-f]+)?\n$")
  endif()
endforeach()

if(PAWL_REAL AND PAWL_BENCH)
  add_test(NAME ci_tampered_test
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tampered_test.py ${CMAKE_BINARY_DIR}/bin ${CMAKE_SOURCE_DIR})
  set_tests_properties(ci_tampered_test PROPERTIES LABELS ci TIMEOUT 300)

  # Alone, because it measures how long nobody is served.
  add_test(NAME kill_leader COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/kill_leader.py --rounds 5 --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(kill_leader PROPERTIES LABELS "real;campaign" TIMEOUT 300 RUN_SERIAL TRUE)

  add_test(NAME kill_leader_sqlite
           COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/kill_leader.py --storage sqlite --rounds 5 --bin ${CMAKE_BINARY_DIR}/bin)
  add_test(NAME power_cut_sqlite COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/power_cut.py --storage sqlite --cuts 6 --all 4
                                         --value-bytes 16000 --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(kill_leader_sqlite power_cut_sqlite
                       PROPERTIES LABELS "real;campaign" TIMEOUT 600 RUN_SERIAL TRUE SKIP_RETURN_CODE 77)

  # Some of their stories, always the same ones; all of them are campaigns by hand.
  add_test(NAME identity COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/identity.py --draw 40 --seed 1 --bin ${CMAKE_BINARY_DIR}/bin)
  add_test(NAME failing_calls COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/failing_calls.py --draw 40 --seed 1 --bin ${CMAKE_BINARY_DIR}/bin)
  add_test(NAME hung_disks COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/slow_disks.py --only "hung for 7" --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(identity failing_calls hung_disks PROPERTIES LABELS "real;campaign" TIMEOUT 600 RUN_SERIAL TRUE)

  add_test(NAME late_holders COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/late_holders.py --rounds 4 --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(late_holders PROPERTIES LABELS real TIMEOUT 300)
  # It would see a late holder that gets something.
  add_test(NAME late_holders_bites COMMAND ${CMAKE_SOURCE_DIR}/tests/campaigns/late_holders.py --rounds 2 --unguarded --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(late_holders_bites PROPERTIES LABELS "real;campaign" TIMEOUT 300 PASS_REGULAR_EXPRESSION "after a later holder")
endif()

if(PAWL_REAL AND PAWL_SANITIZE STREQUAL "")
  add_test(NAME local_cluster_test
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/local_cluster_test.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(local_cluster_test PROPERTIES LABELS real TIMEOUT 180)
  add_test(NAME default_cluster_test
           COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/real/default_cluster_test.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(default_cluster_test PROPERTIES LABELS real TIMEOUT 180)
  add_test(NAME installed_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(installed_test PROPERTIES LABELS package TIMEOUT 600)
endif()
