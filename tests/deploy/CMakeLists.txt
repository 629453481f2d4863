# The deployment files. All tests use one set of release files, and exit with 77 if a tool or the right to create namespaces is missing.
if(NOT PAWL_REAL OR NOT PAWL_SANITIZE STREQUAL "")
  return()
endif()

add_test(NAME deploy_deb COMMAND ${CMAKE_SOURCE_DIR}/ci/release --build ${CMAKE_BINARY_DIR} --out ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(deploy_deb PROPERTIES LABELS package TIMEOUT 600 FIXTURES_SETUP deb)
foreach(name lint_test portable_test workflow_test service_test compose_test helm_test kubernetes_restore_test)
  # Debian's interpreter has python3-yaml.
  add_test(NAME deploy_${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(deploy_${name} PROPERTIES LABELS package TIMEOUT 600 FIXTURES_REQUIRED deb SKIP_RETURN_CODE 77
                                                 ENVIRONMENT PAWL_DEB_DIRECTORY=${CMAKE_CURRENT_BINARY_DIR})
endforeach()
add_test(NAME deploy_chart_zones_test COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/chart_zones_test.py)
set_tests_properties(deploy_chart_zones_test PROPERTIES LABELS package TIMEOUT 600 SKIP_RETURN_CODE 77)
set_tests_properties(deploy_kubernetes_restore_test deploy_portable_test PROPERTIES TIMEOUT 1200)
add_test(NAME deploy_manual_test COMMAND /usr/bin/python3 -B ${CMAKE_SOURCE_DIR}/tests/docs/installed_test.py)
set_tests_properties(deploy_manual_test PROPERTIES LABELS package TIMEOUT 600 FIXTURES_REQUIRED deb
                                                   ENVIRONMENT PAWL_DEB_DIRECTORY=${CMAKE_CURRENT_BINARY_DIR})
