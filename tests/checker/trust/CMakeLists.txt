# Verdicts on whole histories, as the program reads them.
pawl_test(verdict_test verdict_test.cc LIBS pawl_checker LABELS checker)
find_package(fmt REQUIRED)
add_library(pawl_trust STATIC definition.cc judged_history.cc mixed_history.cc play_locks.cc play_registers.cc
                              play_sequencer.cc)
target_link_libraries(pawl_trust PUBLIC pawl_warnings pawl_checker pawl_decide_fuzz fmt::fmt)
pawl_program(fuzz_histories fuzz_histories.cc LIBS pawl_trust)
# Sanitizers cost a factor of ten or more: the release build runs the two million.
set(history_cases 2000000)
if(NOT "${PAWL_SANITIZE}" STREQUAL "")
  set(history_cases 60000)
endif()
pawl_random_cases_test(fuzz_histories ${history_cases})
