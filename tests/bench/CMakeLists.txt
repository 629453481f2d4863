if(PAWL_REAL AND PAWL_BENCH)
  pawl_test(load_test load_test.cc LIBS pawl_load LABELS threads)
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME bench_options_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/options_test.py)
add_test(NAME bench_bugs_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/bugs_test.py)
