// Backup files, through the replay that a restore runs. The checksums are corrected first, so that changes
// reach the parts behind them. A refusal says why.

#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>

#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"
#include "real/backup/replay.h"

namespace pawl::real::backup {
namespace {

std::string with_valid_checksums(std::string file) {
  std::uint32_t checksum = 0;
  for (std::size_t at = file.find('\n') + 1; at + 8 <= file.size();) {
    const std::uint64_t size = wire::read_little(file, at, 4);
    checksum = wire::crc32c(checksum, std::string_view(file).substr(at + 8, size));
    for (std::size_t i = 0; i < 4; ++i) file[at + 4 + i] = static_cast<char>(checksum >> (8 * i));
    at += 8 + size;
  }
  return file;
}

void fuzz(std::string_view bytes) {
  const std::string file = with_valid_checksums(std::string(bytes));
  const int descriptor = ::memfd_create("backup", 0);
  if (::write(descriptor, file.data(), file.size()) != static_cast<ssize_t>(file.size())) std::abort();
  ValueSpill spill(ValueSpill::temporary_directory());
  const auto replayed = replay_backup("/proc/self/fd/" + std::to_string(descriptor), spill);
  if (replayed ? replayed->states.empty() : replayed.error().what.empty()) std::abort();
  ::close(descriptor);
}

}  // namespace
}  // namespace pawl::real::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  pawl::real::backup::fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
