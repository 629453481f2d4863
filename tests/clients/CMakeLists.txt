# The client libraries. Tests with the label `clients` need .NET or are slow, and run only in that step of ci/test.
foreach(language cpp dotnet go java python typescript)
  add_subdirectory(${language})
endforeach()

add_test(NAME dev_server_test COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/dev_server_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(dev_server_test PROPERTIES LABELS real TIMEOUT 600)

add_test(NAME client_schemas COMMAND ${CMAKE_SOURCE_DIR}/ci/client-schemas --check)
set_tests_properties(client_schemas PROPERTIES LABELS clients)

set(contract_mutants ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/contract_mutants.py)
add_test(NAME contract_mutants_apply COMMAND ${contract_mutants} --check)
add_test(NAME contract_mutants COMMAND ${contract_mutants} --bin ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(contract_mutants PROPERTIES LABELS "real;clients" TIMEOUT 1800)

function(conformance name labels)
  add_test(NAME conformance_${name}
           COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/conformance.py --bin ${CMAKE_BINARY_DIR}/bin
                   python typescript cpp go ${ARGN})
  # It runs 32 cases at once, many of them with short leases and timeouts.
  set_tests_properties(conformance_${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 PROCESSORS 4)
endfunction()

conformance(short real)
conformance(long "real;clients" python-asyncio cli dotnet dotnet-grpc java --kills 14 --outage 30 --slow)
