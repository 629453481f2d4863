# The C++ client: its conformance driver, its own tests, and the guide's examples on the installed package.
find_package(GTest REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
# The driver is optimised, because the benchmarks measure it.
pawl_program(pawl-client-driver driver.cc LIBS pawl_sanitizer pawl_cpp_client nlohmann_json::nlohmann_json)
pawl_program(cpp_client_test client_test.cc LIBS pawl_sanitizer pawl_cpp_client GTest::gtest_main)
pawl_program(cpp_tls_client tls_client.cc LIBS pawl_sanitizer pawl_cpp_client)
pawl_cold(cpp_client_test cpp_tls_client)

function(cpp_client_script name label argument)
  add_test(NAME cpp_${name} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${argument})
  set_tests_properties(cpp_${name} PROPERTIES LABELS ${label} TIMEOUT 600
                       ENVIRONMENT "PAWL_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/docs")
endfunction()

cpp_client_script(client_test real $<TARGET_FILE:cpp_client_test>)
if(PAWL_SANITIZE STREQUAL "")
  cpp_client_script(package_test package ${CMAKE_BINARY_DIR})
  # Every `cmake --install` rewrites the man pages in the build directory.
  set_tests_properties(cpp_package_test PROPERTIES RUN_SERIAL ON)
endif()
