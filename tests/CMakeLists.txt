# One folder per part of the tree; a folder joins as soon as it has a CMakeLists.txt.
foreach(part base clock birth raft machine node client wire journal identity sim real bench checker checker/knossos checker/simulated layers docs package deploy ci)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    if(NOT part STREQUAL "real" OR PAWL_REAL)
      add_subdirectory(${part})
    endif()
  endif()
endforeach()
