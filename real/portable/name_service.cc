// A static program must not load the name service modules of the machine it runs on: they need that machine's
// C library. So it ignores nsswitch.conf, and uses the two sources that its own C library contains.

#include <nss.h>

#include <initializer_list>

namespace {

[[gnu::constructor]] void use_built_in_name_services() {
  __nss_configure_lookup("hosts", "files dns");
  for (const char* database : {"passwd", "group", "services", "protocols"})
    __nss_configure_lookup(database, "files");
}

}  // namespace
