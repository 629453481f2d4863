#include "real/disk/backend/backend.h"

#include <utility>

#include "real/disk/backend/engines.h"

namespace pawl::real {

OpenedBackend open_backend(StorageKind kind, const std::string& path, OpenMode mode,
                           std::function<void(Failure)> background_failure) {
  switch (kind) {
    case StorageKind::RocksDb: return open_rocksdb_backend(path, mode, std::move(background_failure));
    case StorageKind::Sqlite: return open_sqlite_backend(path, mode);
    case StorageKind::Memory: return make_memory_backend();
  }
  std::unreachable();
}

}  // namespace pawl::real
