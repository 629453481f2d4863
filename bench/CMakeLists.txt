# Microbenchmarks, the load generator, and the comparison with others (bench/README.md).
find_package(benchmark QUIET)
find_package(fmt REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)

if(benchmark_FOUND OR PAWL_TESTS)
  pawl_program(wire_bench wire_bench.cc LIBS pawl_wire benchmark::benchmark_main)
  pawl_program(machine_bench machine_bench.cc LIBS pawl_machine benchmark::benchmark_main)
endif()
pawl_program(check_bench check_bench.cc LIBS pawl_checker fmt::fmt CLI11::CLI11)
pawl_program(unknown_bench unknown_bench.cc LIBS pawl_checker fmt::fmt)

pawl_program(sync_bench sync_bench.cc LIBS fmt::fmt)

if(PAWL_REAL)
  add_subdirectory(store_load)
  pawl_program(store_load store_load/etcd_client.cc store_load/main.cc store_load/pawl_client.cc store_load/workloads.cc
               LIBS store_load_proto pawl_real_grpc_client fmt::fmt CLI11::CLI11)
  pawl_program(rows_bench rows_bench.cc LIBS pawl_real_disk pawl_machine fmt::fmt)
  # Sanitizers want to come before the C library themselves.
  if(NOT PAWL_SANITIZE)
    add_library(call_times MODULE call_times.cc)
    target_link_libraries(call_times PRIVATE pawl_warnings)
    set_target_properties(call_times PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  endif()
  pawl_library(pawl_load load/load.cc load/locks.cc load/options.cc load/recorder.cc load/report.cc
               LIBS pawl_version pawl_real_grpc_client pawl_checker_history fmt::fmt CLI11::CLI11 nlohmann_json::nlohmann_json)
  pawl_program(pawl-load load/pawl_load.cc LIBS pawl_load)
  # As pawld. With thousands of calls under way the C library's allocator took a quarter of the generator's time.
  if(JEMALLOC AND NOT PAWL_SANITIZE)
    foreach(generator pawl-load store_load)
      target_link_options(${generator} PRIVATE -Wl,--no-as-needed)
      target_link_libraries(${generator} PRIVATE jemalloc)
    endforeach()
  endif()
endif()

# Histories of any size for the checker.
add_subdirectory(histories)
