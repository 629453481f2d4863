# The checker for other languages: a shared library with the functions of pawl_check.h and no other symbol.
pawl_library(pawl_checker_c pawl_check.cc LIBS pawl_checker_cli)
if(PAWL_SANITIZE STREQUAL "" AND NOT PAWL_FUZZ)
  add_library(pawl_check_shared SHARED $<TARGET_OBJECTS:pawl_checker_c>)
  target_link_libraries(pawl_check_shared PRIVATE pawl_checker_cli)
  target_link_options(pawl_check_shared PRIVATE -Wl,-z,defs
    -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/symbols.map)
  set_target_properties(pawl_check_shared PROPERTIES OUTPUT_NAME pawl_check VERSION ${PROJECT_VERSION} SOVERSION 0
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/symbols.map)
endif()
