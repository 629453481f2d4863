# Writes OUTPUT, which implements assets.h for the text files in ASSETS.
set(code "#include \"real/edges/http/ui/assets.h\"\n\n")
string(APPEND code "std::string_view pawl::real::http::embedded_asset(std::string_view name) {\n")
foreach(name IN LISTS ASSETS)
  file(READ ${name} text)
  string(APPEND code "  if (name == \"${name}\") return R\"asset(${text})asset\";\n")
endforeach()
file(WRITE ${OUTPUT} "${code}  return {};\n}\n")
