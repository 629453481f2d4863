# Generates the store's core types and their protobuf conversions from store.proto and commit.proto.
add_executable(pawl-generator generator.cc)
target_link_libraries(pawl-generator PRIVATE pawl_warnings protobuf::libprotobuf)
# It runs during the build, so it is neither optimised nor instrumented.
target_compile_options(pawl-generator PRIVATE -O0 -fno-sanitize=all
                       $<$<BOOL:${PAWL_FUZZ}>:-fno-sanitize-coverage=inline-8bit-counters,pc-table>)
target_link_options(pawl-generator PRIVATE -fno-sanitize=all)
set_target_properties(pawl-generator PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

set(wire ${CMAKE_SOURCE_DIR}/core/wire)
set(out ${CMAKE_BINARY_DIR}/core)
set(outputs ${out}/wire/api_descriptors.cc)
foreach(name store commit)
  file(MAKE_DIRECTORY ${out}/machine/${name})
  list(APPEND outputs ${out}/wire/${name}_direct.h)
  foreach(suffix h cc)
    list(APPEND outputs ${out}/machine/${name}/messages.${suffix} ${out}/wire/${name}_messages.${suffix})
  endforeach()
endforeach()
file(GLOB_RECURSE protos ${wire}/*.proto)
set(describe protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --include_imports ${wire}/store.proto)
add_custom_command(
  OUTPUT ${outputs}
  COMMAND ${describe} ${wire}/commit.proto --descriptor_set_out=all.pb
  COMMAND ${describe} ${wire}/activity.proto ${wire}/auth.proto ${wire}/backup.proto ${wire}/transactions.proto
          --include_source_info --descriptor_set_out=api.pb
  COMMAND pawl-generator types all.pb ${CMAKE_BINARY_DIR} store Step StepResult KeyCompare WatchRequest WatchReply
  COMMAND pawl-generator types all.pb ${CMAKE_BINARY_DIR} commit CommitRequest CommitReply Record
  COMMAND pawl-generator embed api.pb ${out}/wire/api_descriptors.cc
  DEPENDS pawl-generator ${protos}
  COMMENT "Generating the store's types")
add_custom_target(pawl_generate DEPENDS ${outputs})
