# The two builds of ci/train: one that counts where the simulator's time goes, and one that is laid out by those counts.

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
endif()
