#pragma once
// Bytes that one process appends and another reads later, even if the writer was killed.

#include <cstddef>
#include <string>
#include <string_view>

namespace pawl::sim::isolation {

/// Throws std::system_error for errno unless `succeeded`.
void require_system_call(bool succeeded, const char* name);

/// An anonymous append-only file that forked processes share.
class MemoryFile {
 public:
  MemoryFile();
  ~MemoryFile();
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  int descriptor() const { return descriptor_; }
  /// Returns the content and empties the file.
  std::string take() const;

 private:
  int descriptor_;
};

/// Zeroed memory that forked processes share.
class SharedMemory {
 public:
  explicit SharedMemory(std::size_t size);
  ~SharedMemory();
  SharedMemory(const SharedMemory&) = delete;
  SharedMemory& operator=(const SharedMemory&) = delete;

  void* address() const { return address_; }

 private:
  void* address_;
  std::size_t size_;
};

/// Appends go to a block of shared memory without a system call; full blocks move to a file.
class SharedLog {
 public:
  SharedLog();

  void append(std::string_view bytes);
  /// Returns the content and empties the log. The writer must be idle or dead.
  std::string take();

 private:
  struct Tail;

  MemoryFile full_blocks_;
  SharedMemory memory_;
  Tail* tail_;
};

}  // namespace pawl::sim::isolation
