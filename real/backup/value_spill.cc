#include "real/backup/value_spill.h"

#include <unistd.h>

#include <cstdlib>

#include "core/machine/store/cold_value.h"
#include "real/disk/durable_file.h"

namespace pawl::real::backup {
namespace {

constexpr std::uint64_t kResidentValueBytesMax = 32U << 20U;

}  // namespace

Failure ValueSpill::failure(const char* verb) const {
  return cannot(verb, "a temporary file in " + directory_, kExitCannotCreate);
}

std::expected<void, Failure> ValueSpill::create_file() {
  std::string name = directory_ + "/pawl-values-XXXXXX";
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) return std::unexpected(failure("create"));
  ::unlink(name.c_str());
  file_.reset(::fdopen(descriptor, "w+b"));
  if (file_) return {};
  ::close(descriptor);
  return std::unexpected(failure("create"));
}

std::expected<void, Failure> ValueSpill::add(machine::Row& row) {
  const machine::StoreRow* large = store::if_evictable(row);
  if (large == nullptr) return {};
  const Bytes value = large->version->value;
  if (resident_bytes_ < kResidentValueBytesMax) {
    resident_bytes_ += value.size();
    return {};
  }
  if (!file_)
    if (auto created = create_file(); !created) return created;
  machine::StoreRow cold = store::evicted(*large);
  const Digest digest = store::value_digest(cold.version->value);
  row = std::move(cold);
  if (!offsets_.try_emplace({digest.high, digest.low}, file_bytes_).second) return {};
  file_bytes_ += value.size();
  if (std::fwrite(value.data(), 1, value.size(), file_.get()) == value.size()) return {};
  return std::unexpected(failure("write"));
}

std::expected<Bytes, Failure> ValueSpill::load(const Bytes& cold) {
  if (std::fflush(file_.get()) != 0) return std::unexpected(failure("write"));
  const Digest digest = store::value_digest(cold);
  const auto offset = static_cast<off_t>(offsets_.at({digest.high, digest.low}));
  std::string bytes(cold.size(), '\0');
  if (::pread(::fileno(file_.get()), bytes.data(), bytes.size(), offset) < 0)
    return std::unexpected(failure("read"));
  Bytes value(bytes);
  if (store::value_digest(value) == digest) return value;
  return std::unexpected(
      Failure{kExitDisk, "a temporary file in " + directory_ + " is corrupt; check the disk"});
}

}  // namespace pawl::real::backup
