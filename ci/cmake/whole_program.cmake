# How pawl-sim is optimised as a whole: a step passes through hundreds of small functions of half a dozen libraries, more
# code than a processor's cache holds. The linker joins them, and ci/lay-out puts the usual way through them in one piece.
if(NOT (PAWL_LTO AND PAWL_MARKS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"))
  return()
endif()

set(stepping pawl_raft pawl_machine pawl_node pawl_client pawl_sim pawl_under_test)
set(flags -flto=auto -fno-plt --param=max-inline-insns-auto=40 --param=inline-unit-growth=80)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # Effects are some hundred bytes of zeros at each step, for which `rep stos` takes longer to begin than a loop to end.
  list(APPEND flags -mmemset-strategy=vector_loop:1024:noalign,libcall:-1:noalign)
  find_program(BOLT llvm-bolt PATHS /usr/lib/llvm-19/bin NO_DEFAULT_PATH)
endif()

if(BOLT)
  # BOLT moves code by its relocations, and parts hot from cold by counting where g++ would guess.
  list(APPEND flags -fno-reorder-blocks-and-partition)
  target_link_options(pawl-sim PRIVATE -Wl,--emit-relocs)
  set(lay_out ${CMAKE_SOURCE_DIR}/ci/lay-out)
  set_property(TARGET pawl-sim APPEND PROPERTY LINK_DEPENDS ${lay_out})
  add_custom_command(TARGET pawl-sim POST_BUILD VERBATIM
                     COMMAND ${lay_out} ${BOLT} $<TARGET_FILE:pawl-sim> ${CMAKE_SOURCE_DIR}/scenarios)
else()
  message(STATUS "pawl-sim will be a fifth slower than it can be: there is no llvm-bolt for x86-64 (ci/install lto installs it)")
endif()

# The objects hold their machine code as well: that is what tests link, and all that is installed (package.cmake).
set_property(TARGET ${stepping} pawl-sim APPEND PROPERTY COMPILE_OPTIONS ${flags} -ffat-lto-objects)
# At a fixed address a variant's table of jumps is one instruction. The simulator opens no port that would want it moved.
target_link_options(pawl-sim PRIVATE ${flags} -w -no-pie)
