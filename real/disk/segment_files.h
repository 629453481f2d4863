#pragma once
// The journal's segments as files: DIR/000001.segment and so on, all of one size, every byte of which was
// written before the file got its name. A write goes around the cache and returns when the disk has it: what
// is read back after a failure is what the disk holds, and nothing is ever synced later.

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal/recovery.h"
#include "real/base/failure.h"

namespace pawl::real {

/// What is done with a folder: a node owns its own. Who only looks changes no byte, and may be on a disk that
/// takes none.
enum class Access : std::uint8_t { Own, Look };

class SegmentFiles {
 public:
  /// Opens all segments in the folder `path`, which exists. What an interrupted make() left is removed by the
  /// owner. Error: kExitDisk.
  static std::expected<SegmentFiles, Failure> open(const std::string& path, std::uint64_t segment_bytes,
                                                   Access access = Access::Own);

  /// The number in a name like 000001.segment.
  static std::optional<journal::SegmentId> id_of(std::string_view name);

  std::vector<journal::SegmentId> ids() const;

  /// Offset and size are multiples of journal::kBlockBytes. Valid until the next call. The error says why.
  std::expected<std::string_view, std::string> read(journal::SegmentId id, std::uint64_t offset,
                                                    std::uint64_t bytes);

  /// As the journal's readers take them. Valid while this object stays in its place.
  journal::SegmentFiles for_reading();
  /// Makes durable what another descriptor has written to the segment.
  [[nodiscard]] bool sync(journal::SegmentId id) const;

  /// Durable when it returns. `offset`, size and address are multiples of journal::kBlockBytes. Error
  /// kExitDisk: nobody knows which of these sectors the disk has now. If it only lacked room, the same write
  /// may be made again: nothing that was written to such a file waits in a cache.
  std::expected<void, Failure> write(journal::SegmentId id, std::uint64_t offset, std::string_view bytes);

  /// Adds a segment that is blank, durably. Error kExitDisk: there is none.
  std::expected<void, Failure> make(journal::SegmentId id);
  /// Makes a part of a segment blank, durably.
  std::expected<void, Failure> blank(const journal::TornArea& area);

  void remove(journal::SegmentId id);

 private:
  /// Owns a file descriptor.
  class File {
   public:
    explicit File(int descriptor) : descriptor_(descriptor) {}
    File(File&& other) noexcept;
    File& operator=(File&&) = delete;
    ~File();
    int get() const { return descriptor_; }

   private:
    int descriptor_;
  };
  struct FreeMemory {
    void operator()(char* memory) const;
  };
  /// Aligned as direct writes and reads want it.
  using Buffer = std::unique_ptr<char, FreeMemory>;

  SegmentFiles(std::string path, std::uint64_t segment_bytes);
  Buffer segment_buffer() const;
  std::string path_of(journal::SegmentId id) const;
  std::expected<File, Failure> open_file(const std::string& path, int flags) const;
  std::expected<void, Failure> write_blank(const File& file, const std::string& path,
                                           const journal::TornArea& area);

  std::string path_;
  std::uint64_t segment_bytes_;
  std::map<journal::SegmentId, File> files_;
  /// For read(), until the next write.
  Buffer buffer_;
};

}  // namespace pawl::real
