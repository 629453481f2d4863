find_package(rapidcheck REQUIRED)

pawl_test(wire_test api_test.cc crc32c_test.cc entry_test.cc frame_test.cc golden_test.cc request_page_test.cc row_test.cc
          LIBS pawl_wire rapidcheck)

pawl_fuzzer(fuzz_frames fuzz_frames.cc LIBS pawl_wire)
pawl_fuzzer(fuzz_calls fuzz_calls.cc LIBS pawl_wire)

pawl_test(store_golden_test request_batch_test.cc store_codec_test.cc store_golden_test.cc version_block_test.cc
          LIBS pawl_wire pawl_client)

# The distribution's interpreter has python3-protobuf.
find_program(PAWL_SYSTEM_PYTHON python3 HINTS /usr/bin REQUIRED)
add_test(NAME schema_test COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/schema_test.py)
