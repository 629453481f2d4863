# The target `portable`: the programs, linked statically, in portable/ of the build directory. They share all objects with
# the ordinary ones. ci/release packs them.

# A build with tests compiles these few files too, because ci/tidy needs every unit.
if(NOT PAWL_TESTS)
  set(on_demand EXCLUDE_FROM_ALL)
endif()
add_library(pawl_portable_names OBJECT ${on_demand} real/portable/name_service.cc)
# Debian has no archive of spdlog, and jemalloc's archive clashes with the C library's malloc_trim.
if(TARGET pawld)
  add_library(pawl_portable_server STATIC ${on_demand} real/portable/spdlog.cc real/portable/malloc_trim.cc)
  target_link_libraries(pawl_portable_server PRIVATE spdlog::spdlog)
  pawl_each_alone(pawl_portable_server)
endif()

add_custom_target(portable)
foreach(program pawld pawl pawl-sim)
  if(NOT TARGET ${program})
    continue()
  endif()
  set(name ${program}_portable)
  add_executable(${name} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}> $<TARGET_OBJECTS:pawl_portable_names>)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  target_link_libraries(${name} PRIVATE ${libraries} $<TARGET_NAME_IF_EXISTS:pawl_portable_server> pawl_fmt)
  # With the program's own file name, Ninja would build this along with the ordinary target.
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/portable
                        CXX_LINKER_LAUNCHER ${CMAKE_SOURCE_DIR}/ci/cmake/link-statically SKIP_BUILD_RPATH ON
                        LINK_DEPENDS ${CMAKE_SOURCE_DIR}/ci/cmake/link-statically)
  add_dependencies(portable ${name})
endforeach()
# It is always linked statically.
add_dependencies(portable pawl-check)
