# Scenario files: what every system's have in common, and the schema of those that have none of their own.

# pawl_schema(NAME FILE [LIBS libs...]): a library of the code that protoc makes of FILE, a path from the root. It is not ours:
# compiled without our warnings, and included as a system's.
function(pawl_schema name file)
  cmake_parse_arguments(ARG "" "" "LIBS" ${ARGN})
  string(REGEX REPLACE "\\.proto$" ".pb" stem ${CMAKE_BINARY_DIR}/${file})
  add_custom_command(
    OUTPUT ${stem}.h ${stem}.cc
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/${file}
    DEPENDS ${CMAKE_SOURCE_DIR}/${file} ${CMAKE_SOURCE_DIR}/sim/scenario.proto)
  add_library(${name} STATIC ${stem}.cc ${stem}.h)
  target_include_directories(${name} SYSTEM PUBLIC $<BUILD_INTERFACE:${CMAKE_BINARY_DIR}>)
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf ${ARG_LIBS})
  pawl_cold_library(${name})
endfunction()

pawl_schema(pawl_sim_proto sim/scenario.proto)
pawl_library(pawl_sim_scenario aims.cc draw.cc plain_scenario.cc text.cc validate.cc LIBS pawl_sim pawl_sim_proto)
pawl_cold_library(pawl_sim_scenario)
