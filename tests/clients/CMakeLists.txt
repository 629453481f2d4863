# The client libraries. Tests with the label `clients` need .NET or are slow, and run only in that step of ci/test.
foreach(language cpp dotnet go python typescript)
  add_subdirectory(${language})
endforeach()

add_test(NAME client_schemas COMMAND ${CMAKE_SOURCE_DIR}/ci/client-schemas --check)
set_tests_properties(client_schemas PROPERTIES LABELS clients)

function(conformance name labels)
  add_test(NAME conformance_${name}
           COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/conformance.py --bin ${CMAKE_BINARY_DIR}/bin
                   python python-asyncio typescript cpp go ${ARGN})
  set_tests_properties(conformance_${name} PROPERTIES LABELS "${labels}" TIMEOUT 900)
endfunction()

conformance(short real)
conformance(long "real;clients" dotnet dotnet-grpc --kills 14 --outage 30 --slow)
