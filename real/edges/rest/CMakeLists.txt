# The REST front end, over the method table of real/api.
pawl_library(pawl_real_rest binding.cc connection.cc encoding.cc fields.cc json.cc openapi.cc origin.cc request_reader.cc
             responses.cc routes.cc server.cc transport.cc
             LIBS pawl_real_api pawl_real_host pawl_real_http fmt::fmt nlohmann_json::nlohmann_json)
