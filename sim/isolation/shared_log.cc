#include "sim/isolation/shared_log.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <new>
#include <system_error>

namespace pawl::sim::isolation {

void require_system_call(bool succeeded, const char* name) {
  if (!succeeded) throw std::system_error(errno, std::generic_category(), name);
}

MemoryFile::MemoryFile() : descriptor_(memfd_create("pawl-sim", MFD_CLOEXEC)) {
  require_system_call(descriptor_ >= 0, "memfd_create");
}

MemoryFile::~MemoryFile() { close(descriptor_); }

std::string MemoryFile::take() const {
  const off_t size = lseek(descriptor_, 0, SEEK_END);
  if (size <= 0) return {};
  std::string bytes(static_cast<std::size_t>(size), '\0');
  for (off_t done = 0; done < size;) {
    const ssize_t count =
        pread(descriptor_, bytes.data() + done, static_cast<std::size_t>(size - done), done);
    require_system_call(count > 0, "pread");
    done += count;
  }
  require_system_call(ftruncate(descriptor_, 0) == 0 && lseek(descriptor_, 0, SEEK_SET) == 0, "ftruncate");
  return bytes;
}

SharedMemory::SharedMemory(std::size_t size)
    : address_(mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0)), size_(size) {
  require_system_call(address_ != MAP_FAILED, "mmap");
}

SharedMemory::~SharedMemory() { munmap(address_, size_); }

struct SharedLog::Tail {
  static constexpr std::size_t kBlockBytes = std::size_t{4} << 20U;
  /// Counts only bytes that are completely in place, so the writer may die at any instruction.
  std::atomic<std::size_t> log_size = 0;
  std::array<char, kBlockBytes> block;
};

SharedLog::SharedLog() : memory_(sizeof(Tail)), tail_(new(memory_.address()) Tail) {}

void SharedLog::append(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t size = tail_->log_size.load(std::memory_order_relaxed);
    const std::size_t offset = size % Tail::kBlockBytes;
    const std::size_t count = bytes.copy(tail_->block.data() + offset, Tail::kBlockBytes - offset);
    if (offset + count == Tail::kBlockBytes) {
      const ssize_t written = write(full_blocks_.descriptor(), tail_->block.data(), Tail::kBlockBytes);
      require_system_call(written == static_cast<ssize_t>(Tail::kBlockBytes), "write");
    }
    tail_->log_size.store(size + count, std::memory_order_release);
    bytes.remove_prefix(count);
  }
}

std::string SharedLog::take() {
  const std::size_t size = tail_->log_size.exchange(0);
  const std::size_t in_block = size % Tail::kBlockBytes;
  std::string bytes = full_blocks_.take();
  bytes.resize(std::min(bytes.size(), size - in_block));
  bytes.append(tail_->block.data(), in_block);
  return bytes;
}

}  // namespace pawl::sim::isolation
