add_test(NAME go_package_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(go_package_test PROPERTIES LABELS "real;clients" TIMEOUT 600)
add_test(NAME go_conda_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/conda_test ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(go_conda_test PROPERTIES LABELS "real;clients" TIMEOUT 900 SKIP_RETURN_CODE 77)
