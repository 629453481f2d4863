# Writes OUTPUT, which defines compiled_client() for the files in PROGRAMS.
set(data "")
set(choices "")
foreach(path IN LISTS PROGRAMS)
  cmake_path(GET path FILENAME name)
  file(SIZE ${path} size)
  string(APPEND data "asm(R\"(.pushsection .rodata; .globl pawl_${name}; pawl_${name}: .incbin \"${path}\"; .popsection)\");
extern \"C\" [[gnu::visibility(\"hidden\")]] const char pawl_${name}[];\n")
  string(APPEND choices "  if (name == \"${name}\") return {pawl_${name}, ${size}};\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"sim/programs/clients/shipped_clients.h\"

${data}
std::string_view pawl::sim::external::compiled_client(std::string_view name) {
${choices}  return {};
}
")
