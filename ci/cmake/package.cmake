# The libraries that `cmake --install` puts in place: the simulator and the checker for other people's systems, and the CMake package
# `pawl` with the targets pawl::sim and pawl::check. real/clients/cpp adds pawl::client and pawl::clocks.
include(CMakePackageConfigHelpers)

# All that a program needs to simulate its system.
add_library(pawl_for_others INTERFACE)
target_link_libraries(pawl_for_others INTERFACE pawl_sim_cli pawl_sim_scenario)

# They and every library of pawl's that they need. Others see pawl_base as pawl::base.
set(exported pawl_for_others pawl_checker)
set(to_do ${exported})
while(to_do)
  list(POP_FRONT to_do target)
  get_target_property(needed ${target} INTERFACE_LINK_LIBRARIES)
  foreach(need IN LISTS needed)
    if(need MATCHES "^pawl_" AND NOT need IN_LIST exported)
      list(APPEND exported ${need})
      list(APPEND to_do ${need})
    endif()
  endforeach()
endwhile()
foreach(target IN LISTS exported)
  string(REGEX REPLACE "^pawl_" "" name ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
endforeach()
set_target_properties(pawl_sim PROPERTIES EXPORT_NAME sim_parts)
set_target_properties(pawl_for_others PROPERTIES EXPORT_NAME sim)
set_target_properties(pawl_checker PROPERTIES EXPORT_NAME check)
install(TARGETS ${exported} EXPORT pawl ARCHIVE DESTINATION lib/pawl)
if(PAWL_LTO)
  # Another version of g++ refuses what this one wrote for its linker.
  install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND ${CMAKE_OBJCOPY} -R .gnu.lto_* -R .gnu.debuglto_*
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/pawl/$<TARGET_FILE_NAME:pawl_sim>\")")
endif()
install(EXPORT pawl NAMESPACE pawl:: DESTINATION lib/cmake/pawl FILE pawl-targets.cmake)

# The headers that the manual and the examples include, and those that <pawl/client.h> and <pawl/clocks.h> do.
set(public_headers
    sim/workload/simulate.h sim/cli/plain_program.h sim/explore/explorable.h
    checker/check.h checker/history/event_reader.h checker/model/model.h checker/search/judge.h
    core/base/digest.h core/base/overloaded.h sim/programs/clients/shipped/client_loop.h sim/programs/requests/resp_item.h)
if(PAWL_REAL)
  list(APPEND public_headers
       real/clients/cpp/block_allocator.h real/clients/cpp/observer.h real/clients/cpp/operations.h
       real/clients/cpp/scoped_lock.h real/clients/cpp/script.h real/clients/cpp/watcher.h
       core/clock/hybrid.h core/clock/lamport.h core/clock/vector.h)
endif()
install(CODE "include(\"${CMAKE_CURRENT_LIST_DIR}/install_headers.cmake\")
  pawl_install_headers(\"${CMAKE_SOURCE_DIR}\" \"${CMAKE_BINARY_DIR}\" ${public_headers})")
# The checker for those who write no C++: the library that every language can call.
install(FILES checker/c/pawl_check.h DESTINATION include)
if(TARGET pawl_check_shared)
  install(TARGETS pawl_check_shared LIBRARY DESTINATION lib OPTIONAL)
endif()
install(FILES sim/scenario.proto DESTINATION share/pawl/sim)

file(WRITE ${CMAKE_BINARY_DIR}/pawl-config.cmake
"include(CMakeFindDependencyMacro)
if(NOT pawl_FIND_COMPONENTS STREQUAL \"client\")
  find_dependency(Boost 1.74 COMPONENTS context)
  find_dependency(fmt)
endif()
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_dependency(Protobuf)
endif()
find_dependency(Threads)
include(\${CMAKE_CURRENT_LIST_DIR}/pawl-targets.cmake)
include(\${CMAKE_CURRENT_LIST_DIR}/pawl-client.cmake OPTIONAL)
if(TARGET pawl::client)
  set(pawl_client_FOUND TRUE)
elseif(pawl_FIND_REQUIRED_client)
  set(pawl_FOUND FALSE)
  set(pawl_NOT_FOUND_MESSAGE \"pawl::client needs gRPC (libgrpc++-dev) and a pawl built with the target pawl_cpp_client\")
endif()
")
write_basic_package_version_file(${CMAKE_BINARY_DIR}/pawl-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_BINARY_DIR}/pawl-config.cmake ${CMAKE_BINARY_DIR}/pawl-config-version.cmake
        DESTINATION lib/cmake/pawl)
