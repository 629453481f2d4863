find_package(Python3 REQUIRED COMPONENTS Interpreter)

pawl_test(cli_command_test command_test.cc health_test.cc LIBS pawl_real_cli)

add_test(NAME cli_tutorial_test
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tutorial_test.py ${CMAKE_BINARY_DIR}/bin ${CMAKE_SOURCE_DIR})
set_tests_properties(cli_tutorial_test PROPERTIES LABELS "real;threads" TIMEOUT 300)
add_dependencies(threaded_tests pawl pawld)

foreach(cluster default many-groups one-node)
  add_test(NAME recipes_test_${cluster}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/recipes_test.py ${CMAKE_BINARY_DIR}/bin ${CMAKE_SOURCE_DIR} ${cluster})
  set_tests_properties(recipes_test_${cluster} PROPERTIES LABELS "real" TIMEOUT 600)
endforeach()
set_tests_properties(recipes_test_many-groups recipes_test_one-node PROPERTIES LABELS "real;campaign")
