# What a program sees: its kernel, its disk and its network. docs/internals/supervisor.md is a map of the folders.

pawl_library(pawl_sim_text base/text.cc LIBS pawl_sim)

add_sources(net net datagram_routing host_network segmentation socket tcp_connection)
pawl_library(pawl_sim_net ${net} LIBS pawl_base fmt::fmt)

add_sources(disk disk data_directory disk_image file_content file_table live_names losses names scratch_space
            temporary_directory write_backs written_ranges)
pawl_library(pawl_sim_disk ${disk} LIBS pawl_sim)

if(CMAKE_SYSTEM_NAME STREQUAL "Linux" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(seccomp REQUIRED IMPORTED_TARGET GLOBAL libseccomp)
  pkg_check_modules(capstone REQUIRED IMPORTED_TARGET GLOBAL capstone)
  pkg_check_modules(libdw REQUIRED IMPORTED_TARGET GLOBAL libdw)
  add_sources(linux . call_table kernel supervisor)
  add_sources(linux tracing call_filter call_log container_entry counter_trap debug_registers dormant_threads interrupter
              progress_watch shared_image thread_table tracer)
  add_sources(linux threads counting_loops crash_watch family futexes process_rows processes signal_rows signals
              spin_loops trap_signal)
  add_sources(linux time cpu_clocks time_rows timers virtual_clock)
  add_sources(linux memory core_file memory_map memory_rows semaphores shared_segments)
  add_sources(linux descriptors copies descriptor_copies descriptor_rows descriptors held_files io_waits
              polling streams transfer_call transfers)
  add_sources(linux files async_io container_paths disk_calls file_attributes file_locks file_names file_rows file_status
              file_watches files listings mapped_writes named_pipes paths)
  add_sources(linux sockets datagrams interfaces local_sockets socket_addresses socket_options socket_refusal
              socket_rows socket_tables sockets)
  add_sources(linux machine machine machine_rows proc_files resource_limits scheduling system_files user_ids)
  add_sources(linux code call_stacks code_file code_points cpuid_trap decoder elf_file frame_rules function_names
              instructions loader random_sites relocation source_lines)
  add_sources(linux holds address_space breakpoints drawn_holds function_coverage hold_plan listed_holds
              thread_holds)
  add_sources(linux debugger followed_program gdb_connection gdb_queries gdb_session process_views run_control watchpoints)
  pawl_library(pawl_supervisor ${linux} LIBS pawl_base pawl_sim_text pawl_sim_net fmt::fmt PkgConfig::seccomp PkgConfig::capstone
               PkgConfig::libdw)
else()
  pawl_library(pawl_supervisor unavailable.cc)
endif()
