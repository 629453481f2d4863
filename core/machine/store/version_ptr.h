#pragma once
// Owning pointers to a Version, for code that only passes versions on.

#include <cstddef>
#include <memory>
#include <utility>

namespace pawl::store {

class Version;

/// The reference count is inside the version. Any thread may call these.
void add_reference(const Version* version) noexcept;
void drop_reference(const Version* version) noexcept;

struct DropReference {
  void operator()(const Version* version) const noexcept { drop_reference(version); }
};
/// A version that is not shared yet, so its numbers can still be filled in.
using NewVersion = std::unique_ptr<Version, DropReference>;

/// Like std::shared_ptr<const Version>, but half its size, and without a control block.
class VersionPtr {
 public:
  VersionPtr() = default;
  // NOLINTBEGIN(google-explicit-constructor): as std::shared_ptr
  VersionPtr(std::nullptr_t /*null*/) {}
  VersionPtr(NewVersion version) : version_(version.release()) {}
  // NOLINTEND(google-explicit-constructor)
  VersionPtr(const VersionPtr& other) : version_(other.version_) {
    if (version_ != nullptr) add_reference(version_);
  }
  VersionPtr(VersionPtr&& other) noexcept : version_(std::exchange(other.version_, nullptr)) {}
  VersionPtr& operator=(VersionPtr other) noexcept {
    std::swap(version_, other.version_);
    return *this;
  }
  ~VersionPtr() {
    if (version_ != nullptr) drop_reference(version_);
  }

  const Version* get() const { return version_; }
  const Version& operator*() const { return *version_; }
  const Version* operator->() const { return version_; }
  explicit operator bool() const { return version_ != nullptr; }
  bool operator==(const VersionPtr&) const = default;

 private:
  const Version* version_ = nullptr;
};

}  // namespace pawl::store
