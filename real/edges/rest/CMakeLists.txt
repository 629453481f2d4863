# The REST front end, over the method table of real/api.
pawl_library(pawl_real_rest binding.cc encoding.cc fields.cc json.cc json_printer.cc openapi.cc responses.cc routes.cc
             server.cc LIBS pawl_real_api_calls pawl_real_pages fmt::fmt nlohmann_json::nlohmann_json)
