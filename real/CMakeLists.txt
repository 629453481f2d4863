# The real host: pawld, its edges, and the command line.
find_package(Boost 1.81 REQUIRED)
find_package(RocksDB REQUIRED)
find_package(SQLite3 3.32 REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET GLOBAL libnghttp2)

add_library(pawl_asio INTERFACE)
target_include_directories(pawl_asio SYSTEM INTERFACE ${Boost_INCLUDE_DIRS})
target_compile_definitions(pawl_asio INTERFACE BOOST_ASIO_NO_DEPRECATED)
target_link_libraries(pawl_asio INTERFACE Threads::Threads)

add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/options/config.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/options/config.pb.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}
          ${CMAKE_CURRENT_SOURCE_DIR}/options/config.proto
  DEPENDS options/config.proto)
# Generated code is not held to our warnings.
add_library(pawl_real_proto STATIC ${CMAKE_CURRENT_BINARY_DIR}/options/config.pb.cc)
target_include_directories(pawl_real_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(pawl_real_proto PUBLIC protobuf::libprotobuf)

pawl_library(pawl_real_log base/log.cc base/log_message.cc LIBS pawl_base fmt::fmt)
target_link_libraries(pawl_real_log PRIVATE spdlog::spdlog nlohmann_json::nlohmann_json Threads::Threads)
pawl_library(pawl_real_config options/changes.cc options/config.cc options/exposure.cc options/flags.cc options/help.cc options/memory_limit.cc
             LIBS pawl_real_log pawl_real_proto pawl_version pawl_base pawl_unicode fmt::fmt CLI11::CLI11)
pawl_cold_library(pawl_real_config pawl_real_proto)
pawl_library(pawl_real_files disk/durable_file.cc LIBS pawl_base fmt::fmt)
pawl_library(pawl_real_disk disk/disk_writer.cc disk/row_snapshot.cc disk/folder.cc disk/folder_marks.cc
             disk/unfinished_recovery.cc
             disk/log_store.cc disk/room.cc disk/table_pace.cc disk/newest_sequences.cc disk/pending_rows.cc disk/group_batch.cc disk/row_reading.cc disk/row_store.cc disk/row_writer.cc disk/scrubber.cc
             disk/journal_end.cc disk/manifest_seal.cc disk/segment_files.cc disk/store.cc disk/store_options.cc disk/table_check.cc disk/value_lookup.cc disk/value_reader.cc disk/volume_monitor.cc
             disk/backend/backend.cc disk/backend/memory_backend.cc disk/backend/rocksdb_backend.cc
             disk/backend/sqlite_backend.cc disk/backend/sqlite_connection.cc disk/backend/sqlite_pages.cc
             LIBS pawl_real_files pawl_real_log pawl_journal pawl_wire pawl_node pawl_base RocksDB::rocksdb-shared SQLite::SQLite3 fmt::fmt Threads::Threads)
pawl_library(pawl_real_wrong_port net/wrong_port.cc LIBS pawl_base PkgConfig::nghttp2)
pawl_parses(pawl_real_wrong_port)
pawl_library(pawl_real_host net/acceptor.cc net/crowds.cc net/descriptors.cc net/queues.cc host/event_text.cc
             host/host.cc net/listener.cc disk/members_file.cc peers/identity_text.cc peers/kept_cluster.cc peers/twins.cc base/memory.cc
             host/clock_watch.cc host/limit_usage.cc host/meter.cc host/orders.cc host/stand_in.cc host/node_status.cc host/thrift.cc peers/mail.cc peers/peer_link.cc peers/peer_reader.cc peers/peers.cc peers/rejections.cc
             peers/host_resolver.cc peers/listen_address.cc peers/rival_text.cc
             healing/healer.cc healing/outvoted.cc healing/renewal.cc healing/restore_check.cc
             host/disk_quota.cc host/event_log.cc host/history_trimmer.cc host/large_replies.cc host/admission.cc host/readiness.cc host/client_requests.cc host/node_storage.cc host/peer_sender.cc
             host/activity.cc host/busy_signal.cc host/deletion_log.cc host/request_summary.cc host/request_tracer.cc base/memory_watch.cc
             LIBS pawl_real_wrong_port pawl_real_tls pawl_real_disk pawl_real_config pawl_identity pawl_recovery pawl_wire pawl_node pawl_asio nlohmann_json::nlohmann_json)
pawl_library(pawl_real_duration base/duration_text.cc LIBS pawl_base absl::time)
pawl_library(pawl_real_offline offline/folder_text.cc offline/folder_view.cc offline/directory_values.cc offline/migration.cc
             offline/offline.cc offline/recovery.cc offline/salvage.cc offline/format1/database.cc offline/format1/replay.cc
             offline/format1/wal_check.cc offline/recovered_directory.cc offline/recovery_report.cc offline/restore.cc
             LIBS pawl_real_backup pawl_real_host pawl_real_duration)
# What of the Redis edge is pure: parsing, and how answers look.
pawl_library(pawl_real_resp_text redis/command_answers.cc redis/commands.cc redis/lease_command.cc redis/lock_command.cc
             redis/parser.cc redis/reply.cc redis/sequence_command.cc redis/shape.cc
             redis/syntax.cc redis/tracking.cc redis/command_table.cc redis/key_arguments.cc
             redis/key_command.cc redis/key_replies.cc redis/lcs.cc redis/database.cc redis/keyspace_channels.cc
             LIBS pawl_machine pawl_base)
pawl_parses(pawl_real_resp_text)
pawl_library(pawl_real_resp edges/resp/asks.cc edges/resp/client_command.cc edges/resp/combiner.cc
             edges/resp/connection.cc edges/resp/connection_commands.cc edges/resp/listing.cc edges/resp/lock_wait.cc edges/resp/server.cc
             edges/resp/server_commands.cc edges/resp/server_facts.cc edges/resp/session.cc edges/resp/topology.cc
             edges/resp/transaction.cc edges/resp/transaction_commands.cc
             edges/resp/client_access.cc edges/resp/lock_places.cc edges/resp/pipeline.cc edges/resp/subscriptions.cc
             edges/resp/key_answer.cc edges/resp/transfer_window.cc edges/resp/script_commands.cc
             edges/resp/flush.cc edges/resp/get_batches.cc edges/resp/keyspace_watch.cc edges/resp/script_queue.cc
             edges/resp/slowlog_command.cc
             LIBS pawl_real_api pawl_real_resp_text pawl_real_port)
pawl_parses(pawl_real_resp)

# What all client ports share.
pawl_library(pawl_real_port edges/port/budget.cc edges/port/connection_limit.cc
             edges/port/connection_table.cc edges/port/listener.cc LIBS pawl_real_host)
add_subdirectory(edges/http)

add_subdirectory(auth)
add_subdirectory(api)
add_subdirectory(grpc)
add_subdirectory(edges/etcd)
add_subdirectory(edges/grpc)
add_subdirectory(edges/rest)
add_subdirectory(cli)
add_subdirectory(clients/cpp)
add_subdirectory(backup)
add_subdirectory(scripts)
add_subdirectory(tls)

add_library(pawl_sanitizer OBJECT sanitizer.cc)
target_link_libraries(pawl_sanitizer PRIVATE pawl_warnings)
pawl_program(pawld daemon.cc data_directory.cc host/node_options.cc edges/client_ports.cc edges/reserved_ports.cc edges/settings.cc pawld.cc shutdown.cc supervision.cc LIBS pawl_sanitizer pawl_real_offline pawl_real_resp pawl_real_pages pawl_real_grpc pawl_real_etcd_port pawl_real_rest pawl_real_host)
# An allocator that is made for many small values takes a tenth off a request. Sanitizers have their own.
find_library(JEMALLOC jemalloc)
if(JEMALLOC AND NOT PAWL_SANITIZE)
  target_link_options(pawld PRIVATE -Wl,--no-as-needed)
  target_link_libraries(pawld PRIVATE jemalloc)
endif()
