# How pawl-sim is optimised as a whole: a step passes through hundreds of small functions of half a dozen libraries.
# The usual build joins them when it links. ci/train builds twice: once to count where the time goes, and once laid out
# by those counts.

set(PAWL_PROFILE "" CACHE STRING "g++ and pawl-sim alone (ci/train): empty, generate or use")
set(stepping pawl_base pawl_raft_marked pawl_machine_marked pawl_node_marked pawl_client_marked pawl_sim pawl_under_test)

if(PAWL_PROFILE STREQUAL "generate")
  set_property(TARGET ${stepping} APPEND PROPERTY COMPILE_OPTIONS -fprofile-generate)
  target_link_options(pawl-sim PRIVATE -fprofile-generate)
elseif(PAWL_PROFILE STREQUAL "use")
  # Fibers leave functions by other ways than they came, and code that grows loses what its layout won.
  set(flags -flto=auto -fprofile-use -fprofile-correction -fno-unroll-loops -fno-peel-loops -fno-tree-vectorize -fno-tracer)
  # Warnings are the usual build's matter: here they would depend on the profile.
  set_property(TARGET ${stepping} APPEND PROPERTY COMPILE_OPTIONS ${flags} -w)
  target_link_options(pawl-sim PRIVATE ${flags} -w)
elseif(NOT PAWL_PROFILE STREQUAL "")
  message(FATAL_ERROR "PAWL_PROFILE must be empty, generate or use, not '${PAWL_PROFILE}'")
elseif(PAWL_LTO AND PAWL_MARKS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # pawld links it, too.
  list(REMOVE_ITEM stepping pawl_base)
  set(flags -flto=auto -fno-plt --param=max-inline-insns-auto=40 --param=inline-unit-growth=80)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # Effects are some hundred bytes of zeros at each step, for which `rep stos` takes longer to begin than a loop to end.
    list(APPEND flags -mmemset-strategy=vector_loop:1024:noalign,libcall:-1:noalign)
    # Many of Intel's processors decode a jump anew each time if it lies across 32 bytes.
    list(APPEND flags -Wa,-mbranches-within-32B-boundaries)
  endif()
  # The objects hold their machine code as well: that is what tests link, and all that is installed (package.cmake).
  set_property(TARGET ${stepping} pawl-sim APPEND PROPERTY COMPILE_OPTIONS ${flags} -ffat-lto-objects)
  # At a fixed address a variant's table of jumps is one instruction. The simulator opens no port that would want it moved.
  target_link_options(pawl-sim PRIVATE ${flags} -w -no-pie)
endif()
