#pragma once
// Reads all of etcd once, to find out whether it fits into pawl.

#include "real/cli/etcd/source.h"

namespace pawl::real::cli::etcd_import {

struct Sizes {
  std::uint64_t keys = 0;
  std::uint64_t payload_bytes = 0;
  std::uint64_t leases = 0;
};

/// Fails with all that does not fit. `imported_bytes` are in pawl already.
Sizes check_sizes(Source& source, const Flags& flags, std::uint64_t imported_bytes);

}  // namespace pawl::real::cli::etcd_import
