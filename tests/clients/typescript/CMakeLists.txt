# The npm package, the examples of its guide, and the tests of its API.
add_test(NAME typescript_package COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py Package)
add_test(NAME typescript_git COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py Git)
set_tests_properties(typescript_package typescript_git PROPERTIES LABELS "real;clients" TIMEOUT 900
                     ENVIRONMENT PAWL_BIN=${CMAKE_BINARY_DIR}/bin)
