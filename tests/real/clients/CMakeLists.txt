# Real clients against real nodes.
# The distribution's interpreter is preferred, because python3-grpcio is installed for it.
find_program(PAWL_SYSTEM_PYTHON python3 HINTS /usr/bin REQUIRED)

foreach(name cli_usability name_kinds generated_client locked_command one_endpoint redis_databases redis_differential redis_masters redis_strings
             script streams access access_change access_matrix conformance lua lua_sandbox rest rest_http run_command store_cli store_grpc
             transactions watch activity freeing resolver pipeline_order rejected_peer script_sharing keyspace lua_replies rewind)
  add_test(NAME clients_${name}_test
           COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(clients_${name}_test PROPERTIES LABELS real TIMEOUT 300)
endforeach()
set_property(TEST clients_generated_client_test clients_one_endpoint_test clients_redis_databases_test APPEND PROPERTY LABELS campaign)
# ThreadSanitizer runs the suites of the ports. The others mostly call the CLI, which then takes seconds.
set_property(TEST clients_access_test clients_conformance_test clients_rest_test clients_rest_http_test clients_script_test
                  clients_store_grpc_test clients_watch_test clients_script_sharing_test clients_keyspace_test APPEND PROPERTY LABELS threads)
# These compare with Redis 7.0, which Debian 12 has and Debian 13 has not.
set_tests_properties(clients_redis_differential_test clients_lua_sandbox_test clients_script_sharing_test clients_keyspace_test
                     PROPERTIES SKIP_REGULAR_EXPRESSION "OK \\(skipped=")

# Its behaviors mostly wait, so they run in three parts side by side.
set(lifecycle_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/lifecycle_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME lifecycle_calls_test COMMAND ${lifecycle_test} Cancel Deadline HalfClose)
add_test(NAME lifecycle_limits_test COMMAND ${lifecycle_test} SlowClients Limits)
add_test(NAME lifecycle_shutdown_test COMMAND ${lifecycle_test} Proxies Shutdown)
set_tests_properties(lifecycle_calls_test lifecycle_limits_test lifecycle_shutdown_test
                     PROPERTIES LABELS "real;threads" TIMEOUT 600)

add_test(NAME store_operations_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/store_operations_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(store_operations_test PROPERTIES LABELS real TIMEOUT 600)

set(ephemeral_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/ephemeral_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME ephemeral_test COMMAND ${ephemeral_test} OneNode Failover)
add_test(NAME ephemeral_balancing_test COMMAND ${ephemeral_test} Balancing)
set_tests_properties(ephemeral_test PROPERTIES LABELS real TIMEOUT 300)
set_tests_properties(ephemeral_balancing_test PROPERTIES LABELS campaign TIMEOUT 300)

add_test(NAME access_faults_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/access_faults_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(access_faults_test PROPERTIES LABELS campaign TIMEOUT 600)

set(cache_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/cache_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME cache_test COMMAND ${cache_test} Quick)
add_test(NAME cache_faults_test COMMAND ${cache_test} Campaign)
set_tests_properties(cache_test PROPERTIES LABELS real TIMEOUT 300)
set_tests_properties(cache_faults_test PROPERTIES LABELS campaign TIMEOUT 600)

foreach(name tls_test tls_exit_test tls_operations_test grpcurl_test applications_test)
  add_test(NAME ${name} COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${CMAKE_BINARY_DIR}/bin)
endforeach()
set_tests_properties(tls_test tls_exit_test PROPERTIES LABELS real TIMEOUT 300)
set_tests_properties(grpcurl_test applications_test
                     PROPERTIES LABELS "real;campaign" TIMEOUT 300 SKIP_REGULAR_EXPRESSION "OK \\(skipped=")
set_tests_properties(tls_operations_test PROPERTIES LABELS "real;campaign" TIMEOUT 600)

foreach(name status_routes_test status_page_test dashboard_test)
  add_test(NAME ${name} COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${CMAKE_BINARY_DIR}/bin)
endforeach()
add_test(NAME alert_rules_test COMMAND promtool test rules ${CMAKE_SOURCE_DIR}/real/deploy/alerts_test.yml)
set_tests_properties(status_routes_test PROPERTIES LABELS real TIMEOUT 300)
set_tests_properties(status_page_test dashboard_test alert_rules_test PROPERTIES LABELS "real;campaign" TIMEOUT 600)

set(export_import_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/export_import_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME export_import_test COMMAND ${export_import_test} Contents BadInput)
add_test(NAME export_import_campaign COMMAND ${export_import_test} RoundTrip Limits TimesToLive Rights)
set_tests_properties(export_import_test PROPERTIES LABELS "real;campaign" TIMEOUT 300)
set_tests_properties(export_import_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 600)
add_test(NAME partial_writes_test
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/partial_writes_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(partial_writes_test PROPERTIES LABELS "real;campaign" TIMEOUT 600)

set(large_deletion_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/large_deletion_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME large_deletion_campaign COMMAND ${large_deletion_test} Quick Long)
set_tests_properties(large_deletion_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 900)

foreach(name mistakes_test cleartext_test)
  add_test(NAME ${name} COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(${name} PROPERTIES LABELS real TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()

set(ranges_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/ranges_test.py ${CMAKE_BINARY_DIR}/bin)
add_test(NAME ranges_test COMMAND ${ranges_test} Quick)
add_test(NAME ranges_campaign COMMAND ${ranges_test} UnderLoad LargeValues Recovery)
set_tests_properties(ranges_test PROPERTIES LABELS real TIMEOUT 300)
set_tests_properties(ranges_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 600)

# valgrind cannot run a program with a sanitizer.
if(PAWL_SANITIZE STREQUAL "")
  set(cost_table_test ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/cost_table_test.py ${CMAKE_BINARY_DIR}/bin)
  add_test(NAME cost_table_test COMMAND ${cost_table_test} Short)
  add_test(NAME cost_table_campaign COMMAND ${cost_table_test} Full)
  set_tests_properties(cost_table_test PROPERTIES LABELS "real;campaign" TIMEOUT 900)
  set_tests_properties(cost_table_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 5400)
endif()
