add_test(NAME python_package_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(python_package_test PROPERTIES LABELS "real;clients" TIMEOUT 300)
add_test(NAME python_conda_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/conda_test ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(python_conda_test PROPERTIES LABELS "real;clients" TIMEOUT 900 SKIP_RETURN_CODE 77)
