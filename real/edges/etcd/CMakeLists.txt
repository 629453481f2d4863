# The etcd v3 API. This directory translates its calls into store operations; port/ connects it to the HTTP server.
find_package(absl CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)

# Generated code is not held to our warnings.
add_library(pawl_real_etcd_proto STATIC)
foreach(name cluster election lock rpc)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/proto/${name}.pb)
  add_custom_command(
    OUTPUT ${generated}.cc ${generated}.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}
            ${CMAKE_CURRENT_SOURCE_DIR}/proto/${name}.proto
    DEPENDS proto/${name}.proto)
  target_sources(pawl_real_etcd_proto PRIVATE ${generated}.cc)
endforeach()
pawl_protobuf_unity(pawl_real_etcd_proto)
target_include_directories(pawl_real_etcd_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(pawl_real_etcd_proto PUBLIC protobuf::libprotobuf)

# `pawl etcd import` uses this too.
pawl_library(pawl_real_etcd_keys keys.cc LIBS pawl_machine pawl_real_etcd_proto fmt::fmt)
pawl_library(pawl_real_etcd cluster.cc compare.cc concurrency.cc context.cc kv.cc leases.cc logins.cc methods.cc
             auto_compaction.cc serializable.cc health.cc snapshot/bolt_file.cc snapshot/snapshot.cc
             range.cc replay.cc service.cc status.cc txn.cc validation.cc watch_feed.cc watch_stream.cc
             LIBS pawl_real_api pawl_real_port pawl_transactions pawl_real_etcd_keys pawl_real_grpc_standard_proto
                  absl::strings OpenSSL::Crypto fmt::fmt)
# In a unity build, g++ objects to coroutine frames that hold a type from an anonymous namespace.
target_compile_options(pawl_real_etcd PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
pawl_library(pawl_real_etcd_port port/exchange_call.cc port/grpc_call.cc port/json_call.cc port/metrics.cc port/server.cc
             LIBS pawl_real_etcd pawl_real_pages)
