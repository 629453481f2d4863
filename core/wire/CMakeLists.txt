# What lies on the wire and on disks: .proto files, their mapping to core types, frames, rows.

set(protos activity archive auth backup birth call_options cluster commit entry error operation pawl peer row store transactions
           locks/api locks/operations sequences/api sequences/operations store/keys store/ranges store/rules store/streams)
foreach(proto IN LISTS protos)
  list(APPEND proto_files ${CMAKE_CURRENT_SOURCE_DIR}/${proto}.proto)
  list(APPEND generated ${CMAKE_CURRENT_BINARY_DIR}/${proto}.pb.cc)
  list(APPEND generated_headers ${CMAKE_CURRENT_BINARY_DIR}/${proto}.pb.h)
endforeach()
add_custom_command(
  OUTPUT ${generated} ${generated_headers}
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR} ${proto_files}
  DEPENDS ${proto_files}
  COMMENT "Generating code from core/wire/*.proto")

# Generated code is not held to our warnings.
add_library(pawl_wire_proto STATIC ${generated})
target_include_directories(pawl_wire_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(pawl_wire_proto PUBLIC protobuf::libprotobuf)

add_library(pawl_wire_objects OBJECT api_calls.cc api_answers.cc birth.cc columns.cc crc32c.cc entry.cc entry_cache.cc
            forwarded.cc frame.cc locks/api.cc locks/operations.cc members.cc
            messages.cc operations.cc outcomes.cc read_round.cc request_page.cc row.cc sequences/api.cc sequences/operations.cc
            state_part.cc utf8.cc block_directory.cc block_reader.cc block_writer.cc version_block.cc
            embedded.cc store_api.cc store_codec.cc ${CMAKE_CURRENT_BINARY_DIR}/store_messages.cc
            ${CMAKE_CURRENT_BINARY_DIR}/commit_messages.cc ${CMAKE_CURRENT_BINARY_DIR}/api_descriptors.cc)
target_link_libraries(pawl_wire_objects PRIVATE pawl_warnings pawl_wire_proto pawl_generated pawl_marks)
pawl_core_library(pawl_wire $<TARGET_OBJECTS:pawl_wire_objects> LIBS pawl_wire_proto pawl_birth pawl_machine pawl_base pawl_unicode)
pawl_parses(pawl_wire_objects pawl_wire_proto)
pawl_protobuf_unity(pawl_wire_proto)
pawl_together(pawl_wire_objects "(embedded|store_[a-z]*|commit_messages|api_descriptors).cc$"
              "^(birth|columns|entry|forwarded|frame|members|messages)"
              "(operations|outcomes|request_page|row|state_part).cc" "api" "block")
