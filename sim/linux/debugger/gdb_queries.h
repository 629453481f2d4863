#pragma once
// Answers the packets with which gdb looks at the stopped program and at its files.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "sim/linux/debugger/followed_program.h"

namespace pawl::sim::external {

class GdbQueries {
 public:
  explicit GdbQueries(const FollowedProgram& program) : program_(program) {}

  /// This thread has stopped, and the next packets are about it.
  void select(Thread& thread) { selected_ = &thread; }
  const Thread& selected() const { return *selected_; }
  /// The answer is empty for a packet that is not known.
  std::string answer(std::string_view packet);

 private:
  std::string select_by_id(std::string_view id);
  std::string list_threads() const;
  std::string read_memory(std::string_view range) const;
  std::string read_object(std::string_view request) const;
  std::string answer_about_file(std::string_view request);
  std::string open_file(std::string_view request);

  const FollowedProgram& program_;
  Thread* selected_ = nullptr;
  /// By their numbers, which gdb uses too.
  std::map<std::uint64_t, FileDescriptor> files_;
};

}  // namespace pawl::sim::external
