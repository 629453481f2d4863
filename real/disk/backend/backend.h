#pragma once
// The ordered key/value store under RowStore (RowStore::backend()). Keys are not empty, and compare as
// unsigned bytes. One thread at a time writes; any number of threads may call the const functions meanwhile.
// tests/real/backend_test.cc is the conformance suite.

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "real/base/failure.h"
#include "real/base/storage_kind.h"

namespace pawl::real {

/// Look is read-only, and changes no file.
enum class OpenMode : std::uint8_t { Create, MustExist, Look };

struct BackendError {
  enum class Kind : std::uint8_t {
    Corrupt,  ///< bytes were read and are wrong
    NoSpace,  ///< the call may be repeated once there is space
    Io,
    Other,  ///< a missing file, for example
  };
  Kind kind = Kind::Other;
  std::string text;
};

template <class T = void>
using BackendResult = std::expected<T, BackendError>;

class Backend {
 public:
  /// Changes that take effect in order, and atomically. It copies its arguments.
  class Batch {
   public:
    virtual ~Batch() = default;
    virtual void put(std::string_view key, std::string_view value) = 0;
    virtual void erase(std::string_view key) = 0;
    /// `end` is excluded.
    virtual void erase_range(std::string_view begin, std::string_view end) = 0;
    /// At most once. Readers see the changes when it returns; flush() makes them durable. After
    /// NoSpace, none of them has taken effect.
    virtual BackendResult<> commit() = 0;
  };

  /// A cursor over the data as it was when snapshot() returned. Creating one copies nothing, but obsolete
  /// data takes space while it lives. One thread at a time may use it. It must not outlive the back end.
  class Snapshot {
   public:
    virtual ~Snapshot() = default;
    /// Moves to the first key that is not less than `key`.
    virtual void seek(std::string_view key) = 0;
    /// False at the end and after an error; status() tells which.
    virtual bool valid() const = 0;
    /// These three require valid(). The views last until the cursor moves.
    virtual void next() = 0;
    virtual std::string_view key() const = 0;
    virtual std::string_view value() const = 0;
    virtual BackendResult<> status() const = 0;

    /// A point read, which moves the cursor.
    BackendResult<std::optional<std::string>> get(std::string_view wanted) {
      seek(wanted);
      if (valid() && key() == wanted) return std::string(value());
      if (const auto read = status(); !read) return std::unexpected(read.error());
      return std::nullopt;
    }
  };

  enum class ReadAhead : std::uint8_t { Default, Bulk };

  /// A file that never changes, and the big-endian CRC32C of its bytes.
  struct Table {
    std::string path;
    std::string checksum;
  };
  /// Called after reading about 64 KiB. It may sleep, and returns whether to continue.
  using Pace = std::function<bool()>;

  virtual ~Backend() = default;

  /// The last committed value.
  virtual BackendResult<std::optional<std::string>> get(std::string_view key) const = 0;
  virtual std::unique_ptr<Snapshot> snapshot(ReadAhead read_ahead) const = 0;
  std::unique_ptr<Snapshot> snapshot() const { return snapshot(ReadAhead::Default); }

  virtual std::unique_ptr<Batch> batch(std::size_t expected_bytes) = 0;
  /// A crash keeps all batches committed before the last flush, and a prefix of the later ones.
  virtual BackendResult<> flush() = 0;
  /// Startup has finished reading, so compactions may use the disk.
  virtual void start_background_work() {}
  /// Frees the space of deleted and overwritten data, unless flush() does. It changes no key, and blocks
  /// until it is done or stopped.
  virtual BackendResult<> compact(const std::stop_token& /*stop*/) const { return {}; }

  /// The scrubber reads these files itself, and calls verify() to read all others from the disk.
  virtual std::vector<Table> tables() const { return {}; }
  virtual BackendResult<> verify(const Pace& pace) const = 0;
};

using OpenedBackend = BackendResult<std::unique_ptr<Backend>>;

/// Opens the database in the directory `path`, and verifies its checksums. `background_failure` is called
/// from another thread if background work fails.
OpenedBackend open_backend(StorageKind kind, const std::string& path, OpenMode mode,
                           std::function<void(Failure)> background_failure);

}  // namespace pawl::real
