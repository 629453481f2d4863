#pragma once
// How RocksDB is told to work: nothing that was synced may be lost without a word, and nothing that failed is
// tried again.

#include <rocksdb/options.h>

#include <cstdint>
#include <functional>
#include <string>

#include "real/base/failure.h"

namespace pawl::real {

/// `background_failure` is called from the database's own threads.
rocksdb::Options store_options(std::function<void(Failure)> background_failure);

/// The CRC32C of a whole file as the database notes it: four bytes, the highest first.
std::string as_in_manifest(std::uint32_t checksum);

}  // namespace pawl::real
