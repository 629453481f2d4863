#include "sim/linux/descriptors/descriptor_copies.h"

#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <utility>

namespace pawl::sim::external {

bool is_affordable(const FileDescriptor& descriptor) {
  // A new descriptor gets the lowest free number, which so tells how many are in use.
  return descriptor.is_open() && descriptor.get() < sysconf(_SC_OPEN_MAX) / 4;
}

int DescriptorCopies::of(int descriptor) {
  if (const auto known = copies_.find(descriptor); known != copies_.end()) return known->second.get();
  if (!handle_) handle_.emplace(static_cast<int>(syscall(SYS_pidfd_open, process_, 0)));
  if (!handle_->is_open()) return -1;
  FileDescriptor copy(static_cast<int>(syscall(SYS_pidfd_getfd, handle_->get(), descriptor, 0)));
  if (is_affordable(copy)) return copies_.emplace(descriptor, std::move(copy)).first->second.get();
  if (!copy.is_open() && errno != EBADF) *handle_ = FileDescriptor();
  return -1;
}

void DescriptorCopies::forget(std::uint32_t first, std::uint32_t last) {
  if (first > INT_MAX) return;
  copies_.erase(copies_.lower_bound(static_cast<int>(first)),
                copies_.upper_bound(static_cast<int>(std::min<std::uint32_t>(last, INT_MAX))));
}

}  // namespace pawl::sim::external
