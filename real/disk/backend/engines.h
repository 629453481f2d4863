#pragma once
// The implementations behind open_backend().

#include "real/disk/backend/backend.h"

namespace pawl::real {

OpenedBackend open_rocksdb_backend(const std::string& path, OpenMode mode,
                                   std::function<void(Failure)> background_failure);
OpenedBackend open_sqlite_backend(const std::string& path, OpenMode mode);
std::unique_ptr<Backend> make_memory_backend();

}  // namespace pawl::real
