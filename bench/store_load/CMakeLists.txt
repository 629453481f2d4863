# The etcd messages that store_load sends.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/etcd_subset.pb)
add_custom_command(
  OUTPUT ${generated}.cc ${generated}.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}
          ${CMAKE_CURRENT_SOURCE_DIR}/etcd_subset.proto
  DEPENDS etcd_subset.proto)
add_library(store_load_proto STATIC ${generated}.cc)
target_include_directories(store_load_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(store_load_proto PUBLIC protobuf::libprotobuf)
