// Preloaded in place of the resolver; no query leaves the process. Every name resolves to loopback, except
// that a lookup hangs for as long as a file of that name exists in the directory PAWL_SLOW_NAMES.

#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc uses reserved names
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  const char* directory = std::getenv("PAWL_SLOW_NAMES");  // NOLINT(concurrency-mt-unsafe): nothing sets it
  if (name != nullptr && directory != nullptr) {
    const std::string marker = std::string(directory) + "/" + name;
    while (::access(marker.c_str(), F_OK) == 0) ::usleep(50'000);
  }
  const auto next = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  return next("127.0.0.1", service, hints, found);
}
