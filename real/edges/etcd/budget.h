#pragma once
// Limits the memory that all clients of the port hold together.

#include <cstdint>

namespace pawl::real::etcd {

struct Budget {
  std::uint64_t limit = 0;
  std::uint64_t used = 0;
};

class Reservation {
 public:
  explicit Reservation(Budget& budget) : budget_(budget) {}
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;
  ~Reservation() { set(0); }

  std::uint64_t bytes() const { return bytes_; }
  void add(std::uint64_t bytes) { set(bytes_ + bytes); }
  void set(std::uint64_t bytes) {
    budget_.used += bytes - bytes_;
    bytes_ = bytes;
  }
  /// A small reservation always fits, and any other fits unless the rest have used up the budget.
  bool fits() const { return bytes_ <= kSmallBytes || budget_.used - bytes_ < budget_.limit; }

 private:
  static constexpr std::uint64_t kSmallBytes = 8U << 10U;

  Budget& budget_;
  std::uint64_t bytes_ = 0;
};

}  // namespace pawl::real::etcd
