# The gRPC edge: the server inside pawld.

# Below real/, because core/wire knows no gRPC; included as "core/wire/pawl.grpc.pb.h".
set(generated ${CMAKE_CURRENT_BINARY_DIR}/core/wire/pawl.grpc.pb)
add_custom_command(
  OUTPUT ${generated}.cc ${generated}.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --grpc_out=${CMAKE_CURRENT_BINARY_DIR}
          --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> ${CMAKE_SOURCE_DIR}/core/wire/pawl.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/core/wire/pawl.proto
  COMMENT "Generating the services of core/wire/pawl.proto")
# Generated code is not held to our warnings.
add_library(pawl_real_grpc_proto STATIC ${generated}.cc)
target_include_directories(pawl_real_grpc_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(pawl_real_grpc_proto PUBLIC pawl_wire gRPC::grpc++)

add_library(pawl_real_grpc_standard_proto STATIC)
foreach(name health reflection)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/${name}.pb)
  add_custom_command(
    OUTPUT ${generated}.cc ${generated}.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto
    DEPENDS ${name}.proto)
  target_sources(pawl_real_grpc_standard_proto PRIVATE ${generated}.cc)
endforeach()
pawl_protobuf_unity(pawl_real_grpc_standard_proto)
pawl_cold_library(pawl_real_grpc_standard_proto)
target_include_directories(pawl_real_grpc_standard_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(pawl_real_grpc_standard_proto PUBLIC protobuf::libprotobuf)

pawl_library(pawl_real_grpc batch_streams.cc call.cc relay.cc server.cc standard_services.cc status.cc
             LIBS pawl_real_api_calls pawl_real_grpc_channel pawl_real_grpc_proto pawl_real_grpc_standard_proto fmt::fmt)
# In a unity build, g++ objects to coroutine frames that hold a type from an anonymous namespace.
target_compile_options(pawl_real_grpc PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
