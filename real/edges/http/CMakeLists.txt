# The HTTP server, and the pages of the monitoring port.
find_package(absl CONFIG REQUIRED)

pawl_library(pawl_real_http connection.cc exchange.cc grpc_framing.cc http1.cc http2.cc http2_options.cc origin.cc
             request_reader.cc server.cc LIBS pawl_real_port PkgConfig::nghttp2 absl::strings protobuf::libprotobuf)
pawl_library(pawl_real_api_calls api_calls.cc LIBS pawl_real_http pawl_real_api)

add_subdirectory(ui)
pawl_library(pawl_real_pages monitoring.cc pages.cc process_metrics.cc status_page.cc LIBS pawl_real_http pawl_real_ui_assets)
pawl_knows_version(process_metrics.cc)
# In a unity build, g++ objects to coroutine frames that hold a type from an anonymous namespace.
target_compile_options(pawl_real_api_calls PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
