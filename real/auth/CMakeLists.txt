# Users, roles and the access decision.
find_package(absl CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(argon2 REQUIRED IMPORTED_TARGET libargon2)
pawl_library(pawl_real_auth access.cc audit.cc decision.cc edits.cc passwords.cc policy.cc policy_feed.cc secrets.cc
             LIBS pawl_real_host absl::strings)
target_link_libraries(pawl_real_auth PRIVATE PkgConfig::argon2 OpenSSL::Crypto)
