#include "sim/linux/files/file_watches.h"

#include <sys/inotify.h>
#include <sys/syscall.h>

#include <cerrno>

#include "sim/linux/files/files.h"

namespace pawl::sim::external {
namespace {

/// The supervisor causes these too, when it reads a file for a sync.
constexpr std::uint32_t kReadingEvents = IN_ACCESS | IN_OPEN | IN_CLOSE_NOWRITE;

}  // namespace

void FileWatches::create(Thread& thread) {
  const std::int64_t result = tracer_.perform(thread);
  if (result == -EMFILE)
    thread.refuse("the real machine allows no more; raise fs.inotify.max_user_instances");
  thread.answer(result);
}

void FileWatches::add(Thread& thread) {
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  if (!path) return;
  const auto status = paths_.status_of(thread, *path, 0);
  auto mask = static_cast<std::uint32_t>(thread.argument(2));
  if ((mask & IN_ALL_EVENTS) == 0) return;
  if ((mask & kReadingEvents) != 0) thread.note_gap("inotify events for reading");
  mask &= ~kReadingEvents;
  // For the program, the files outside its disk never change. Any watch also gets IN_UNMOUNT.
  if (status && !disk_.identity_of(real_file(*status)) && !paths_.is_in_memory(*status))
    mask &= ~std::uint32_t{IN_ALL_EVENTS};
  const std::int64_t result = tracer_.inject(thread, SYS_inotify_add_watch,
                                             {thread.argument(0), thread.argument(1), mask | IN_UNMOUNT});
  if (result == -ENOSPC) thread.refuse("the real machine allows no more; raise fs.inotify.max_user_watches");
  ipc_.has_watches = true;
  thread.answer(result);
}

void FileWatches::correct_events(const Thread& thread, std::uint64_t size) {
  if (thread.call() != SYS_read) return;
  for (std::uint64_t place = thread.argument(1); place < thread.argument(1) + size;) {
    if (const auto real = thread.load<std::uint32_t>(place + offsetof(inotify_event, cookie)); real != 0)
      thread.store(place + offsetof(inotify_event, cookie),
                   cookies_.try_emplace(real, static_cast<std::uint32_t>(cookies_.size() + 1)).first->second);
    place += sizeof(inotify_event) + thread.load<std::uint32_t>(place + offsetof(inotify_event, len));
  }
}

}  // namespace pawl::sim::external
