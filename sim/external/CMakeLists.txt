# Unmodified programs, which speak Maelstrom's protocol or TCP, as systems under test of pawl-sim.
# docs/internals/supervisor.md is a map of the folders.
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)

# add_sources(VARIABLE FOLDER MODULES...)
function(add_sources variable folder)
  list(TRANSFORM ARGN REPLACE ".+" "${folder}/\\0.cc")
  set(${variable} ${${variable}} ${ARGN} PARENT_SCOPE)
endfunction()

add_sources(net net datagram_routing host_network segmentation socket tcp_connection)
pawl_library(pawl_sim_net ${net} LIBS pawl_base fmt::fmt)

add_sources(requests requests conversation http mysql payload postgres redis request_kinds transcript turns)
pawl_library(pawl_sim_requests ${requests} LIBS pawl_sim_workloads Boost::headers)

add_sources(disk disk data_directory disk_image file_content file_table live_names losses names scratch_space
            temporary_directory write_backs written_ranges)
pawl_library(pawl_sim_disk ${disk} LIBS pawl_sim)

if(CMAKE_SYSTEM_NAME STREQUAL "Linux" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(seccomp REQUIRED IMPORTED_TARGET GLOBAL libseccomp)
  pkg_check_modules(capstone REQUIRED IMPORTED_TARGET GLOBAL capstone)
  pkg_check_modules(libdw REQUIRED IMPORTED_TARGET GLOBAL libdw)
  add_sources(linux linux call_table kernel supervisor)
  add_sources(linux linux/tracing call_filter call_log container_entry counter_trap debug_registers dormant_threads interrupter
              progress_watch shared_image thread_table tracer)
  add_sources(linux linux/threads counting_loops crash_watch family futexes process_rows processes signal_rows signals
              spin_loops trap_signal)
  add_sources(linux linux/time cpu_clocks time_rows timers virtual_clock)
  add_sources(linux linux/memory core_file memory_map memory_rows semaphores shared_segments)
  add_sources(linux linux/descriptors copies descriptor_copies descriptor_rows descriptors held_files io_waits
              polling streams transfer_call transfers)
  add_sources(linux linux/files async_io container_paths disk_calls file_attributes file_locks file_names file_rows file_status
              file_watches files listings mapped_writes named_pipes paths)
  add_sources(linux linux/sockets datagrams interfaces local_sockets socket_addresses socket_options socket_refusal
              socket_rows socket_tables sockets)
  add_sources(linux linux/machine machine machine_rows proc_files resource_limits scheduling system_files user_ids)
  add_sources(linux linux/code call_stacks code_file code_points cpuid_trap decoder elf_file frame_rules function_names
              instructions loader random_sites relocation source_lines)
  add_sources(linux linux/holds address_space breakpoints drawn_holds function_coverage hold_plan listed_holds
              thread_holds)
  # Programs under test load it, so it takes none of this build's flags.
  set(voidstar ${CMAKE_CURRENT_BINARY_DIR}/libvoidstar.so)
  add_custom_command(OUTPUT ${voidstar} VERBATIM
                     COMMAND ${CMAKE_C_COMPILER} -O1 -s -shared -fPIC -nostdlib -fno-stack-protector
                             -Wl,-soname,libvoidstar.so,-z,max-page-size=4096 -o ${voidstar} host/voidstar.c
                     DEPENDS host/voidstar.c WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  pawl_library(pawl_supervisor ${linux} LIBS pawl_base pawl_sim_net fmt::fmt PkgConfig::seccomp PkgConfig::capstone
               PkgConfig::libdw)
else()
  pawl_library(pawl_supervisor linux/unavailable.cc)
endif()

# What each message and each call of a client passes through.
add_sources(messages base json text)
add_sources(messages workloads bank_workload client_workload committed_offsets eventual_workloads history kafka_workload
            key_workloads lock_workload message queue_workload stateless_workloads workload)
add_sources(messages clients client_protocol)
add_sources(messages maelstrom node_channel router services setup_messages storm_watch)
add_sources(messages host detector_reports hint)
pawl_library(pawl_sim_workloads ${messages} LIBS pawl_sim nlohmann_json::nlohmann_json)

file(GLOB embedded CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} clients/shipped/*.py properties/*.py examples/servers/*.*
     examples/servers/myid examples/servers/popular/*.* examples/servers/applications/*.*)
set(embedded_source ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc)
add_custom_command(OUTPUT ${embedded_source} VERBATIM
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${embedded}" -DOUTPUT=${embedded_source} -P base/embed_files.cmake
                   DEPENDS ${embedded} base/embed_files.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set(voidstar_source ${CMAKE_CURRENT_BINARY_DIR}/voidstar_library.cc)
add_custom_command(OUTPUT ${voidstar_source} VERBATIM
                   COMMAND ${CMAKE_COMMAND} -DLIBRARY=${voidstar} -DOUTPUT=${voidstar_source} -P host/embed_voidstar.cmake
                   DEPENDS ${voidstar} host/embed_voidstar.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
pawl_library(pawl_sim_embedded ${embedded_source} ${voidstar_source})

# What each step of a host passes through.
add_sources(hosts host antithesis container_root gap_list host host_machine host_record running_command templates thread_choices)
pawl_library(pawl_sim_hosts ${hosts} LIBS pawl_sim_workloads pawl_sim_embedded pawl_sim_disk pawl_sim_net pawl_supervisor)

add_sources(rest host disk_cache file_copies preparation real_inputs)
add_sources(rest containers compose_file container_setup image_files image_store test_templates)
add_sources(rest clients client_pipe shipped_clients)
add_sources(rest properties evaluation property_schedule)
add_sources(rest run actions all_faults cluster cluster_host cluster_run driver_history host_sites http_calls
            leader_watch loss_log member_watch own_limits property_host property_results request_sites run_holds
            run_results run_style server_guide service_watch site_nemesis site_table strike_log system test_commands
            test_composer traffic workload_run)
add_sources(rest cli cluster_reader command command_line compose_servers consistency_models flags host_directories
            init_verb node_directories property_reader scenario server_guess shared_fields start_time test_verb workload_reader)
pawl_library(pawl_sim_external ${rest}
  LIBS pawl_sim_hosts pawl_sim_requests pawl_sim_workloads pawl_sim_embedded pawl_sim_disk pawl_sim_net pawl_supervisor pawl_sim_cli
       pawl_sim_scenario OpenSSL::Crypto)
# It instantiates the simulator's templates, which is most of the compile time.
set_source_files_properties(run/system.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# The programs' processes take nearly all of the time.
pawl_cold_library(pawl_sim_external)
