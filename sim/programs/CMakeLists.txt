# Unmodified programs, which speak Maelstrom's protocol or TCP, as systems under test of pawl-sim.
# docs/internals/supervisor.md is a map of the folders.
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(request_codecs REQUIRED IMPORTED_TARGET GLOBAL libnghttp2 zlib libbrotlidec libzstd)

add_sources(requests requests amqp conversation http http2 http_message mysql payload postgres redis request_kinds
            stream_delay transcript turns)
pawl_library(pawl_sim_requests ${requests} LIBS pawl_sim_workloads Boost::headers PkgConfig::request_codecs protobuf::libprotobuf)

if(TARGET PkgConfig::seccomp)
  # Programs under test load it, so it takes none of this build's flags.
  set(voidstar ${CMAKE_CURRENT_BINARY_DIR}/libvoidstar.so)
  add_custom_command(OUTPUT ${voidstar} VERBATIM
                     COMMAND ${CMAKE_C_COMPILER} -O1 -s -shared -fPIC -nostdlib -fno-stack-protector
                             -Wl,-e,start_as_program,-soname,libvoidstar.so,-z,max-page-size=4096 -o ${voidstar} host/voidstar.c
                     DEPENDS host/voidstar.c WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
endif()

# What each message and each call of a client passes through.
add_sources(messages base json)
add_sources(messages workloads bank_workload client_workload committed_offsets eventual_workloads history kafka_workload
            key_workloads lock_workload message queue_workload stateless_workloads workload)
add_sources(messages clients client_protocol)
add_sources(messages maelstrom node_channel router services setup_messages storm_watch)
add_sources(messages host detector_reports hint)
pawl_library(pawl_sim_workloads ${messages} LIBS pawl_sim pawl_sim_text nlohmann_json::nlohmann_json)

file(GLOB embedded CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} clients/shipped/*.py clients/shipped/*.cc properties/*.py
     ../examples/applications/*.* ../examples/clusters/* ../examples/servers/*.*)
set(embedded_source ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc)
add_custom_command(OUTPUT ${embedded_source} VERBATIM
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${embedded}" -DOUTPUT=${embedded_source} -P base/embed_files.cmake
                   DEPENDS ${embedded} base/embed_files.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set(voidstar_source ${CMAKE_CURRENT_BINARY_DIR}/voidstar_library.cc)
add_custom_command(OUTPUT ${voidstar_source} VERBATIM
                   COMMAND ${CMAKE_COMMAND} -DLIBRARY=${voidstar} -DOUTPUT=${voidstar_source} -P host/embed_voidstar.cmake
                   DEPENDS ${voidstar} host/embed_voidstar.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
pawl_library(pawl_sim_embedded ${embedded_source} ${voidstar_source})

add_subdirectory(clients/shipped)
set(clients_source ${CMAKE_CURRENT_BINARY_DIR}/compiled_clients.cc)
add_custom_command(OUTPUT ${clients_source} VERBATIM
                   COMMAND ${CMAKE_COMMAND} "-DPROGRAMS=$<TARGET_FILE:http_client>;$<TARGET_FILE:redis_client>"
                           -DOUTPUT=${clients_source} -P clients/embed_programs.cmake
                   DEPENDS http_client redis_client clients/embed_programs.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
pawl_library(pawl_sim_compiled_clients ${clients_source})
pawl_each_alone(pawl_sim_compiled_clients)

add_sources(verdict verdict causes run_record verdict)
pawl_library(pawl_sim_verdict ${verdict} LIBS pawl_sim pawl_sim_requests)
pawl_cold_library(pawl_sim_verdict)

# What each step of a host passes through.
add_sources(hosts host antithesis container_root gap_list host host_machine host_names host_record
            running_command templates thread_choices)
pawl_library(pawl_sim_hosts ${hosts} LIBS pawl_sim_verdict pawl_sim_workloads pawl_sim_embedded pawl_sim_disk pawl_sim_net pawl_supervisor)

add_sources(rest host cpu_pin disk_cache file_copies preparation real_inputs)
add_sources(rest containers compose_file container_setup image_archives image_files image_store shared_mounts
            test_templates unprotected_data volume_files)
add_sources(rest clients client_pipe shipped_clients)
add_sources(rest properties evaluation property_schedule)
add_sources(rest plan actions cluster outages rules run_style)
add_sources(rest service driver_history leader_watch member_watch members open_calls request_watch service_watch)
add_sources(rest faults fault_load fault_mix fault_scheduler partial_faults rule_triggers run_holds signals site_table site_triggers)
add_sources(rest run failover_trial member_stops phases test_composer)
add_sources(rest roles client_role command_role host_faults node_role operated_role properties_role request_sites role server_role
            service_hooks test_commands tool_role traffic workload_run write_burst)
add_sources(rest inspection command_inspector gdb_inspector inspector)
add_sources(rest system lessons masking program_plan run_results system)
add_sources(rest cli cluster_reader command command_line compose_scenario compose_servers consistency_models flags
            host_directories init_verb inspection_verbs node_directories program_inputs property_reader scenario server_guess shared_fields start_time test_verb workload_reader)
# Each event of a run passes through these.
add_sources(event_loop clients client_pipe)
add_sources(event_loop service open_calls service_watch)
add_sources(event_loop faults fault_scheduler site_triggers)
add_sources(event_loop run phases)
add_sources(event_loop roles client_role host_faults operated_role request_sites role server_role service_hooks)
add_sources(event_loop system system)
list(REMOVE_ITEM rest ${event_loop})
pawl_library(pawl_sim_event_loop ${event_loop} LIBS pawl_sim_programs)
set_target_properties(pawl_sim_event_loop PROPERTIES LINK_INTERFACE_MULTIPLICITY 4)
pawl_library(pawl_sim_programs ${rest}
  LIBS pawl_sim_event_loop pawl_sim_hosts pawl_sim_requests pawl_sim_workloads pawl_sim_embedded pawl_sim_disk pawl_sim_net pawl_supervisor pawl_sim_cli
       pawl_sim_compiled_clients pawl_sim_scenario OpenSSL::Crypto)
# It instantiates the simulator's templates, which is most of the compile time.
set_source_files_properties(system/system.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# What is left runs once in a run, or at a fault.
pawl_cold_library(pawl_sim_programs)
