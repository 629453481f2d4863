# Checks of the manual: its links, its reference tables and its examples.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(docs_test name labels)
  add_test(NAME docs_${name} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(docs_${name} PROPERTIES LABELS "${labels}" TIMEOUT 300
                                               ENVIRONMENT PAWL_BIN=${CMAKE_BINARY_DIR}/bin)
endfunction()

docs_test(pages_test docs)
if(PAWL_REAL)
  docs_test(reference_test "docs;real")
  docs_test(examples_test "docs;real")
endif()
