// Stands between a connection and its program, and changes what the program reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace pawl::sim::external {

class InboxFilter {
 public:
  virtual ~InboxFilter() = default;

  /// Takes the next bytes of the stream. `offset` is that of the first.
  virtual void add(std::uint64_t offset, std::string_view bytes) = 0;
  /// The program may read these now. The caller erases what it has passed on.
  virtual std::string& output() = 0;
  /// Whether it keeps something for later, so that the stream must not end yet.
  virtual bool is_holding() const = 0;
};

}  // namespace pawl::sim::external
