// A static program must not load the name service modules of the machine it runs on: they need that machine's
// C library. So it ignores nsswitch.conf, and uses the two sources that its own C library contains.

#include <nss.h>

#include <cstring>
#include <initializer_list>

namespace {

[[gnu::constructor]] void use_built_in_name_services() {
  __nss_configure_lookup("hosts", "files dns");
  for (const char* database : {"passwd", "group", "services", "protocols"})
    __nss_configure_lookup(database, "files");
}

}  // namespace

// gRPC's own resolver asks DNS for IPv6 addresses even if /etc/hosts has the name, and takes seconds where no
// DNS server runs. This selects the C library's without changing the environment of child processes. The
// linker's --wrap prescribes both names.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" const char* __real_secure_getenv(const char* name);
extern "C" const char* __wrap_secure_getenv(const char* name) {
  const char* value = __real_secure_getenv(name);
  return value == nullptr && std::strcmp(name, "GRPC_DNS_RESOLVER") == 0 ? "native" : value;
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
