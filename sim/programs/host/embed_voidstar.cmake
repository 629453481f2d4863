# Writes OUTPUT, which defines voidstar_library() as the bytes of the file LIBRARY, or as empty without one.
set(bytes "")
if(LIBRARY)
  file(READ ${LIBRARY} bytes HEX)
  string(REGEX REPLACE ".." "\\\\x\\0" bytes ${bytes})
endif()
file(WRITE ${OUTPUT} "#include \"sim/programs/host/antithesis.h\"

std::string_view pawl::sim::external::voidstar_library() {
  static constexpr char kBytes[] = \"${bytes}\";
  return {kBytes, sizeof kBytes - 1};
}
")
