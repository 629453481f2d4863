#pragma once
// Script sources by SHA-1, for EVALSHA. The least recently used are dropped first. Thread-safe.

#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace pawl::real::scripts {

/// In lower case.
std::string sha1_hex(std::string_view bytes);

class Cache {
 public:
  /// Returns the digest.
  std::string add(const Bytes& source);
  std::optional<Bytes> find(const std::string& digest);
  void clear();

 private:
  struct Entry {
    std::string digest;
    Bytes source;
  };

  std::mutex mutex_;
  std::list<Entry> oldest_first_;
  std::map<std::string, std::list<Entry>::iterator> by_digest_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::real::scripts
