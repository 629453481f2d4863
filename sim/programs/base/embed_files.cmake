# Writes OUTPUT, which implements embedded_files.h for the text files in FILES.
set(rows "")
foreach(path IN LISTS FILES)
  file(READ ${path} text)
  string(APPEND rows "    {\"${path}\", R\"example(${text})example\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"sim/programs/base/embedded_files.h\"

namespace pawl::sim::external {

std::span<const ExampleFile> example_files() {
  static constexpr ExampleFile kFiles[] = {
${rows}  };
  return kFiles;
}

}  // namespace pawl::sim::external
")
