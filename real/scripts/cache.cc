#include "real/scripts/cache.h"

#include <openssl/sha.h>

#include <array>

#include "real/scripts/limits.h"

namespace pawl::real::scripts {
namespace {

constexpr std::size_t kCacheEntryOverhead = 256;

}  // namespace

std::string sha1_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  ::SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  std::string hex;
  for (const unsigned byte : digest) hex += {kDigits[byte >> 4U], kDigits[byte & 15U]};
  return hex;
}

std::string Cache::add(const Bytes& source) {
  std::string digest = sha1_hex(source.view());
  const std::scoped_lock lock(mutex_);
  const auto [place, is_new] = by_digest_.try_emplace(digest);
  if (is_new) {
    place->second = oldest_first_.insert(oldest_first_.end(), {digest, source});
    bytes_ += source.size() + kCacheEntryOverhead;
  } else {
    oldest_first_.splice(oldest_first_.end(), oldest_first_, place->second);
  }
  for (; bytes_ > kCacheBytesMax; oldest_first_.pop_front()) {
    bytes_ -= oldest_first_.front().source.size() + kCacheEntryOverhead;
    by_digest_.erase(oldest_first_.front().digest);
  }
  return digest;
}

std::optional<Bytes> Cache::find(const std::string& digest) {
  const std::scoped_lock lock(mutex_);
  const auto found = by_digest_.find(digest);
  if (found == by_digest_.end()) return std::nullopt;
  oldest_first_.splice(oldest_first_.end(), oldest_first_, found->second);
  return found->second->source;
}

void Cache::clear() {
  const std::scoped_lock lock(mutex_);
  by_digest_.clear();
  oldest_first_.clear();
  bytes_ = 0;
}

}  // namespace pawl::real::scripts
