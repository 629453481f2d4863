add_test(NAME dotnet_package_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(dotnet_package_test PROPERTIES LABELS "real;clients" TIMEOUT 600)
