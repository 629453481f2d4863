find_package(rapidcheck REQUIRED)

pawl_test(wire_test api_test.cc crc32c_test.cc entry_test.cc frame_test.cc golden_test.cc request_page_test.cc row_test.cc
          LIBS pawl_wire rapidcheck)

pawl_fuzzer(fuzz_frames fuzz_frames.cc LIBS pawl_wire)
pawl_fuzzer(fuzz_calls fuzz_calls.cc LIBS pawl_wire)
