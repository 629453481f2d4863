# Unmodified programs, which speak Maelstrom's protocol or TCP, as systems under test of pawl-sim.
find_package(nlohmann_json REQUIRED)

pawl_library(pawl_sim_net net/datagram_routing.cc net/host_network.cc net/segmentation.cc net/socket.cc net/tcp_connection.cc LIBS pawl_base fmt::fmt)

if(CMAKE_SYSTEM_NAME STREQUAL "Linux" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(seccomp REQUIRED IMPORTED_TARGET GLOBAL libseccomp)
  pkg_check_modules(capstone REQUIRED IMPORTED_TARGET GLOBAL capstone)
  set(supervisor call_filter descriptor_copies descriptors files futexes instructions io_waits kernel loader machine memory_map
                 polling processes progress_watch random_sites shared_image signals socket_refusal streams supervisor system_files
                 thread_table timers tracer transfers virtual_clock
                 call_log file_status paths relocation socket_options sockets transfer_call
                 call_table descriptor_rows machine_rows memory_rows process_rows signal_rows time_rows
                 cpu_clocks cpuid_trap family resource_limits scheduling
                 copies datagrams interfaces local_sockets proc_files semaphores shared_segments socket_addresses
                 async_io file_watches interrupter named_pipes spin_loops
                 core_file crash_watch file_attributes file_locks file_names file_rows listings socket_rows
                 call_stacks disk_calls elf_file frame_rules function_names)
  list(TRANSFORM supervisor REPLACE ".+" "supervisor/\\0.cc")
  pawl_library(pawl_supervisor ${supervisor} LIBS pawl_base pawl_sim_net fmt::fmt PkgConfig::seccomp PkgConfig::capstone)
else()
  pawl_library(pawl_supervisor supervisor/unavailable.cc)
endif()

pawl_library(pawl_sim_disk
  disk/data_directory.cc disk/disk_image.cc disk/file_content.cc disk/file_table.cc disk/live_names.cc disk/losses.cc
  disk/names.cc disk/temporary_directory.cc disk/write_backs.cc disk/written_ranges.cc
  LIBS pawl_sim)

pawl_library(pawl_maelstrom
  maelstrom/bank_workload.cc maelstrom/lock_workload.cc maelstrom/queue_workload.cc drivers/client_protocol.cc
  maelstrom/client.cc maelstrom/committed_offsets.cc maelstrom/detector_reports.cc maelstrom/eventual_workloads.cc
  maelstrom/history.cc maelstrom/json.cc
  maelstrom/kafka_workload.cc maelstrom/key_workloads.cc maelstrom/message.cc maelstrom/services.cc
  maelstrom/stateless_workloads.cc maelstrom/topology.cc maelstrom/workload.cc
  LIBS pawl_sim nlohmann_json::nlohmann_json)

file(GLOB examples CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/examples examples/clients/*.py
     examples/servers/*.* examples/servers/myid examples/servers/popular/*.*)
list(TRANSFORM examples PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/examples/ OUTPUT_VARIABLE example_paths)
set(embedded_examples ${CMAKE_CURRENT_BINARY_DIR}/examples.cc)
add_custom_command(OUTPUT ${embedded_examples} VERBATIM
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${examples}" -DOUTPUT=${embedded_examples} -P ../drivers/embed_examples.cmake
                   DEPENDS ${example_paths} drivers/embed_examples.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/examples)
pawl_library(pawl_sim_examples ${embedded_examples})

pawl_library(pawl_sim_external
  drivers/client_pipe.cc drivers/shipped_clients.cc drivers/workload_reader.cc drivers/workload_run.cc
  init/init_verb.cc init/server_guess.cc servers/run_results.cc
  all_faults.cc command.cc command_line.cc consistency_models.cc flags.cc program_node.cc scenario.cc system.cc test_verb.cc
  gap_list.cc machine_settings.cc storm_watch.cc thread_choices.cc verdicts.cc servers/fault_hosts.cc servers/service_watch.cc
  servers/antithesis.cc servers/cluster_reader.cc servers/cluster_run.cc servers/driver_history.cc servers/host_machine.cc
  servers/preparation.cc servers/running_command.cc servers/server_host.cc servers/server_scenario.cc servers/server_system.cc
  servers/host_sites.cc servers/server_host_actions.cc servers/site_nemesis.cc servers/site_table.cc
  LIBS pawl_maelstrom pawl_sim_examples pawl_sim_disk pawl_sim_net pawl_supervisor pawl_sim_cli pawl_sim_scenario)
# Each system instantiates the simulator's templates, which is most of the compile time.
set_source_files_properties(system.cc servers/server_system.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# The nodes' processes take nearly all of the time.
pawl_cold_library(pawl_sim_external)
