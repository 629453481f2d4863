#include "sim/linux/files/named_pipes.h"

#include <fcntl.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>

namespace pawl::sim::external {
namespace {

int open_flags_argument(const Thread& thread) { return thread.call() == SYS_openat ? 2 : 1; }

}  // namespace

std::int64_t peek_into_pipe(int pipe, void* data, std::size_t size) {
  std::array<int, 2> ends{};
  require_success(pipe2(ends.data(), O_CLOEXEC) == 0, "pipe");
  const FileDescriptor reader(ends[0]);
  const FileDescriptor writer(ends[1]);
  ssize_t count = tee(pipe, writer.get(), size, SPLICE_F_NONBLOCK);
  if (count > 0) count = read(reader.get(), data, static_cast<std::size_t>(count));
  return count < 0 ? -errno : count;
}

bool NamedPipes::open(Thread& thread) {
  if (!ipc_.has_named_pipes || thread.call() == SYS_creat) return false;
  // A signal may have ended a wait.
  std::erase_if(readers_, [&](const auto& each) {
    const Thread* const reader = threads_.find(each.first);
    return reader == nullptr || reader->wait != Wait::Io || reader->waiter != this;
  });
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  if (!path) return false;
  const auto status = paths_.status_of(thread, {path->directory, paths_.resolve(thread, *path)}, 0);
  // The links of /dev/fd also lead to pipes, which open at once.
  if (!status || !S_ISFIFO(status->st_mode) || !paths_.is_on_own_device(*status)) return false;
  threads_.note_io();
  const int flags = thread.int_argument(open_flags_argument(thread));
  if ((flags & (O_NONBLOCK | O_PATH | O_EXCL)) != 0 || (flags & O_ACCMODE) == O_RDWR) return false;
  waits_.begin(thread, *this, kForever);
  return true;
}

void NamedPipes::try_call(Thread& thread) {
  const int flags = thread.int_argument(open_flags_argument(thread));
  if ((flags & O_ACCMODE) == O_RDONLY && !has_writer_come(thread)) return;
  const std::int64_t result = open_with(thread, (flags & ~O_CREAT) | O_NONBLOCK);
  if (result == -ENXIO) return;
  if (result >= 0)
    tracer_.inject(thread, SYS_fcntl,
                   {static_cast<std::uint64_t>(result), F_SETFL, static_cast<std::uint64_t>(flags)});
  readers_.erase(thread.id);
  threads_.note_io();
  thread.answer(result);
}

/// Also true after an error, which the open will then report.
bool NamedPipes::has_writer_come(Thread& thread) {
  FileDescriptor& own = readers_[thread.id];
  if (!own.is_open()) {
    const std::int64_t place = open_with(thread, O_PATH);
    if (place < 0) return true;
    own = FileDescriptor(
        ::open(descriptor_path(thread, static_cast<int>(place)).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    tracer_.inject(thread, SYS_close, {static_cast<std::uint64_t>(place)});
  }
  // Without any writer there is an end of file. One that has come and gone leaves a hang-up.
  char byte = 0;
  pollfd events{own.get(), POLLIN, 0};
  return peek_into_pipe(own.get(), &byte, 1) != 0 || poll(&events, 1, 0) != 0;
}

/// Makes the thread's call with other flags, and leaves the thread at its own.
std::int64_t NamedPipes::open_with(Thread& thread, int flags) {
  const user_regs_struct saved = thread.registers;
  std::int64_t result = 0;
  thread.set_argument(open_flags_argument(thread), static_cast<std::uint64_t>(flags));
  paths_.with_real_paths(thread, [&] { thread.set_result(result = tracer_.perform(thread)); });
  thread.registers = saved;
  return result;
}

}  // namespace pawl::sim::external
