# Copies the API's .proto files to java/ in the build directory, in a form from which Java compiles.
#
# protoc gives the string `waiting` of StatusReply a method getWaitingBytes(), which is also the getter of
# `waiting_bytes`. The released names must stay, so only this copy renames the field. It keeps its number and JSON name.

set(java_protos ${CMAKE_BINARY_DIR}/java)
foreach(name activity auth backup call_options error locks/api pawl store store/keys store/ranges store/rules store/streams
             transactions)
  configure_file(${CMAKE_SOURCE_DIR}/core/wire/${name}.proto ${java_protos}/core/wire/${name}.proto COPYONLY)
endforeach()

set(cluster_proto ${CMAKE_SOURCE_DIR}/core/wire/cluster.proto)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${cluster_proto})
file(READ ${cluster_proto} released_text)
string(REGEX REPLACE "string waiting = ([0-9]+)" "string waiting_for = \\1 [json_name = \"waiting\"]" java_text
       "${released_text}")
file(CONFIGURE OUTPUT ${java_protos}/core/wire/cluster.proto CONTENT "@java_text@" @ONLY)

install(DIRECTORY ${java_protos} DESTINATION share/pawl)
