find_package(Python3 REQUIRED COMPONENTS Interpreter)

foreach(test restore_test recover_test migrate_test released_store_test startup_test)
  add_test(NAME ${test} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(${test} PROPERTIES LABELS "real" TIMEOUT 600)
endforeach()
set_tests_properties(restore_test migrate_test PROPERTIES LABELS "real;campaign")

set(backup_test Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/backup_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME backup_test COMMAND ${backup_test} Quick)
add_test(NAME backup_campaign COMMAND ${backup_test} Long)
set_tests_properties(backup_test PROPERTIES LABELS "real" TIMEOUT 600)
set_tests_properties(backup_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 600)

set(storage_test Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/storage_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME storage_test COMMAND ${storage_test} Quick)
add_test(NAME storage_campaign COMMAND ${storage_test} Long)
set_tests_properties(storage_test PROPERTIES LABELS "real" TIMEOUT 600)
set_tests_properties(storage_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 600)
