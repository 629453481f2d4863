find_package(Python3 REQUIRED COMPONENTS Interpreter)

foreach(test restore_test recover_test migrate_test startup_test)
  add_test(NAME ${test} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(${test} PROPERTIES LABELS "real" TIMEOUT 600)
endforeach()
set_tests_properties(restore_test migrate_test PROPERTIES LABELS "real;campaign")
