# Lua scripts. cjson and bit are linked by name, because their pkg-config files would add Lua's C build.
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(lua REQUIRED IMPORTED_TARGET lua5.1-c++)
pawl_library(pawl_real_scripts attempt.cc budget.cc cache.cc job.cc key_queues.cc number_text.cc runner.cc
             lua/interpreter.cc lua/kept_state.cc lua/libraries.cc lua/pattern.cc lua/pattern_library.cc
             lua/redis_library.cc
             LIBS pawl_transactions pawl_real_resp_text fmt::fmt)
target_link_libraries(pawl_real_scripts PRIVATE lua5.1-cjson lua5.1-bitop PkgConfig::lua OpenSSL::Crypto Threads::Threads)
