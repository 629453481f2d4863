#include "sim/linux/descriptors/streams.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

/// Output beyond either limit, without any wait in between, counts as endless.
constexpr std::uint64_t kOutputBytesPerStepMax = 16U << 20U;
constexpr std::uint64_t kWritesPerStepMax = 20'000;

}  // namespace

Streams::Pipe::Pipe() {
  std::array<int, 2> ends{};
  require_success(pipe2(ends.data(), O_CLOEXEC) == 0, "pipe");
  read_end = FileDescriptor(ends[0]);
  write_end = FileDescriptor(ends[1]);
  struct stat status{};
  require_success(fstat(ends[1], &status) == 0 && fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0, "pipe");
  name = fmt::format("pipe:[{}]", status.st_ino);
}

OpenFile::Kind Streams::kind_of(std::string_view name) const {
  if (name == input_.name) return OpenFile::Kind::Input;
  if (name == output_.name) return OpenFile::Kind::Output;
  return name == error_.name ? OpenFile::Kind::Error : OpenFile::Kind::Other;
}

bool Streams::send_input() {
  if (unsent_input_.empty() && std::exchange(is_input_ending_, false)) {
    input_.write_end = FileDescriptor();
    return true;
  }
  if (unsent_input_.empty()) return false;
  const ssize_t count = ::write(input_.write_end.get(), unsent_input_.data(), unsent_input_.size());
  if (count > 0) unsent_input_.erase(0, static_cast<std::size_t>(count));
  return count > 0;
}

bool Streams::has_input() const {
  int count = 0;
  return !input_.write_end.is_open() || (ioctl(input_.read_end.get(), FIONREAD, &count) == 0 && count > 0);
}

bool Streams::must_wait(const Thread& thread) {
  has_read_input_ = true;
  return !has_input() && thread.argument(2) != 0;
}

void Streams::try_call(Thread& thread) {
  if (!has_input()) return;
  // Another thread may take the input first, so the read is checked again when this one runs.
  thread.is_call_deferred = true;
  thread.wait = Wait::None;
}

void Streams::capture(Thread& thread, const OpenFile& file) {
  const OpenFile::Kind kind = file.kind;
  if (kind == OpenFile::Kind::Report) {
    captured_.reports.push_back({static_cast<std::size_t>(file.number), thread.group->id, {}});
    const std::uint64_t count_before = write_count_;
    append(thread, captured_.reports.back().bytes);
    if (is_ignored_report_ == nullptr || !is_ignored_report_(captured_.reports.back().bytes)) return;
    captured_.reports.pop_back();
    write_count_ = count_before;
    return;
  }
  PAWL_CHECK(kind == OpenFile::Kind::Output || kind == OpenFile::Kind::Error);
  has_written_output_ = has_written_output_ || kind == OpenFile::Kind::Output;
  // The kernel refuses the other calls on a pipe.
  if (thread.call() != SYS_write && thread.call() != SYS_writev) return;
  append(thread, kind == OpenFile::Kind::Output ? captured_.standard_output : captured_.standard_error);
}

void Streams::append(Thread& thread, std::string& output) {
  const std::size_t before = output.size();
  for (const iovec& buffer : buffers_of(thread)) {
    const std::size_t at = output.size();
    output.resize(at + std::min(buffer.iov_len, kOutputBytesPerStepMax));
    if (!thread.read(reinterpret_cast<std::uint64_t>(buffer.iov_base), output.data() + at,
                     output.size() - at)) {
      output.resize(before);
      return thread.answer(-EFAULT);
    }
    if (output.size() >= kOutputBytesPerStepMax) break;
  }
  captured_.is_endless =
      output.size() >= kOutputBytesPerStepMax || ++write_count_ - write_count_taken_ > kWritesPerStepMax;
  thread.answer(static_cast<std::int64_t>(output.size() - before));
}

ProcessOutput Streams::take_output() {
  write_count_taken_ = write_count_;
  return std::exchange(captured_, {});
}

}  // namespace pawl::sim::external
