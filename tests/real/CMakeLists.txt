# Tests of the real host. What needs whole processes starts bin/pawld.
pawl_test(resp_text_test commands_test.cc parser_test.cc sequence_command_test.cc answers_test.cc
          LIBS pawl_real_resp_text pawl_machine)
pawl_test(real_folder_test folder_marks_test.cc folder_test.cc LIBS pawl_real_disk LABELS threads)
pawl_test(real_store_test pending_rows_test.cc store_test.cc LIBS pawl_real_disk LABELS threads)
pawl_test(real_config_test config_test.cc shared_clock_test.cc LIBS pawl_real_config)
pawl_test(real_stand_in_test stand_in_test.cc LIBS pawl_real_host LABELS threads)
pawl_test(real_pages_test pages_test.cc LIBS pawl_real_http)
pawl_fuzzer(resp_parser_fuzzer parser_fuzzer.cc LIBS pawl_real_resp_text pawl_machine)

pawl_test(protocols_test protocols_test.cc LIBS pawl_sanitizer pawl_real_resp_text pawl_real_grpc)
target_compile_definitions(protocols_test PRIVATE PAWL_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

pawl_library(pawld_process pawld_process.cc raw_client.cc)
target_compile_definitions(pawld_process PRIVATE PAWL_BIN_DIR="${CMAKE_BINARY_DIR}/bin")
pawl_test(single_node_test single_node_test.cc LIBS pawld_process LABELS threads)
# A client that reads nothing is closed after a minute: a test that waits begins first.
set_tests_properties(single_node_test PROPERTIES COST 60)
pawl_test(redis_commands_test redis_commands_test.cc LIBS pawld_process LABELS threads)
pawl_test(connections_test connections_test.cc LIBS pawld_process LABELS threads)
pawl_test(cluster_test cluster_test.cc LIBS pawld_process LABELS threads)
pawl_test(membership_test membership_test.cc LIBS pawld_process LABELS threads)
pawl_test(operating_test operating_test.cc LIBS pawld_process LABELS threads)
target_compile_definitions(operating_test PRIVATE PAWL_BIN_DIR="${CMAKE_BINARY_DIR}/bin")
add_dependencies(operating_test pawl)
pawl_test(disk_full_test disk_full_test.cc LIBS pawld_process pawl_real_disk LABELS threads)
pawl_test(disk_damage_test disk_damage_test.cc LIBS pawld_process LABELS threads)
foreach(test disk_damage_test single_node_test redis_commands_test connections_test cluster_test membership_test operating_test disk_full_test)
  add_dependencies(${test} pawld)
endforeach()

foreach(part grpc cli)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()

# Sanitizers want to come before the C library themselves.
if(NOT PAWL_SANITIZE)
  add_library(failing_calls MODULE failing_calls.cc)
  target_link_libraries(failing_calls PRIVATE pawl_warnings)
  set_target_properties(failing_calls PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endif()
