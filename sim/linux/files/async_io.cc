#include "sim/linux/files/async_io.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <climits>

#include "sim/linux/descriptors/transfer_call.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kContextPageSize = 4096;

bool is_async_sync(const iocb& request) {
  return request.aio_lio_opcode == IOCB_CMD_FSYNC || request.aio_lio_opcode == IOCB_CMD_FDSYNC;
}

bool is_async_write(const iocb& request) {
  return request.aio_lio_opcode == IOCB_CMD_PWRITE || request.aio_lio_opcode == IOCB_CMD_PWRITEV;
}

bool is_async_read(const iocb& request) {
  return request.aio_lio_opcode == IOCB_CMD_PREAD || request.aio_lio_opcode == IOCB_CMD_PREADV;
}

bool saves_times(const iocb& request, const OpenFile& file) {
  if (is_async_sync(request)) return request.aio_lio_opcode == IOCB_CMD_FSYNC;
  return (file.flags & O_SYNC) == O_SYNC || (request.aio_rw_flags & RWF_SYNC) != 0;
}

}  // namespace

/// libaio looks for events at the context's address. It finds no mark of a ring there, and asks the kernel.
void AsyncIo::create(Thread& thread) {
  if (thread.int_argument(0) <= 0 || thread.load<std::uint64_t>(thread.argument(1)) != 0)
    return thread.answer(-EINVAL);
  const std::int64_t page = parts_.tracer.inject(
      thread, SYS_mmap,
      {0, kContextPageSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, UINT64_MAX, 0});
  if (page < 0) return thread.answer(page);
  contexts_[{thread.group->id, page}] = {};
  thread.store(thread.argument(1), page);
  thread.answer(0);
}

/// The events of the context that the call names. Answers the call if there is none.
std::deque<io_event>* AsyncIo::context_of(Thread& thread) {
  if (const auto found = contexts_.find({thread.group->id, thread.argument(0)}); found != contexts_.end())
    return &found->second;
  thread.answer(-EINVAL);
  return nullptr;
}

void AsyncIo::destroy(Thread& thread) {
  if (context_of(thread) == nullptr) return;
  contexts_.erase({thread.group->id, thread.argument(0)});
  parts_.threads.note_io();
  thread.answer(parts_.tracer.inject(thread, SYS_munmap, {thread.argument(0), kContextPageSize}));
}

/// The errno with which io_submit refuses the request, or 0.
int AsyncIo::error_of(Thread& thread, const iocb& request) {
  struct stat status{};
  if (stat(descriptor_path(thread, static_cast<int>(request.aio_fildes)).c_str(), &status) != 0) return EBADF;
  if (S_ISREG(status.st_mode) &&
      (is_async_sync(request) || is_async_write(request) || is_async_read(request)))
    return request.aio_offset < 0 ? EINVAL : 0;
  thread.note_gap(fmt::format("io_submit with the operation {}, or not on a file", request.aio_lio_opcode));
  return EINVAL;
}

void AsyncIo::submit(Thread& thread) {
  if (context_of(thread) == nullptr) return;
  Submission submission{thread.id, {thread.group->id, thread.argument(0)}};
  std::vector<FileSync> syncs;
  int error = 0;
  for (std::int64_t i = 0; i < thread.int_argument(1); ++i) {
    const auto address =
        thread.load<std::uint64_t>(thread.argument(2) + static_cast<std::uint64_t>(i) * sizeof(iocb*));
    iocb request{};
    error = thread.read(address, &request, sizeof request) ? error_of(thread, request) : EFAULT;
    if (error != 0) break;
    const OpenFile file = parts_.descriptors.find(thread, static_cast<int>(request.aio_fildes));
    Completion& done = submission.completions.emplace_back();
    done.event = {request.aio_data, address, is_async_sync(request) ? 0 : transfer(thread, request, file), 0};
    if ((request.aio_flags & IOCB_FLAG_RESFD) != 0) done.counter = request.aio_resfd;
    const bool is_synchronous =
        (file.flags & O_DSYNC) != 0 || (request.aio_rw_flags & (RWF_DSYNC | RWF_SYNC)) != 0;
    done.needs_sync =
        file.kind == OpenFile::Kind::Data &&
        (is_async_sync(request) || (is_async_write(request) && is_synchronous && done.event.res > 0));
    if (done.needs_sync)
      syncs.push_back({static_cast<int>(request.aio_fildes), file.inode, saves_times(request, file)});
  }
  if (submission.completions.empty()) return thread.answer(-error);
  parts_.files.sync_files(thread, syncs);
  submissions_.push_back(std::move(submission));
  finish_submissions();
}

std::int64_t AsyncIo::transfer(Thread& thread, const iocb& request, const OpenFile& file) {
  const bool is_vector =
      request.aio_lio_opcode == IOCB_CMD_PREADV || request.aio_lio_opcode == IOCB_CMD_PWRITEV;
  const auto offset = static_cast<std::uint64_t>(request.aio_offset);
  if (is_async_write(request) && file.kind == OpenFile::Kind::Data && (file.flags & O_ACCMODE) != O_RDONLY) {
    std::vector<iovec> buffers{{reinterpret_cast<void*>(request.aio_buf), request.aio_nbytes}};
    if (is_vector) buffers = load_buffers(thread, request.aio_buf, request.aio_nbytes);
    std::uint64_t size = 0;
    for (const iovec& buffer : buffers) size += buffer.iov_len;
    const std::uint64_t begin =
        (file.flags & O_APPEND) == 0
            ? offset
            : static_cast<std::uint64_t>(
                  descriptor_status(thread, static_cast<int>(request.aio_fildes)).st_size);
    if (!is_aligned_write(file, begin, buffers)) return -EINVAL;
    size = std::min<std::uint64_t>(size, INT_MAX);
    if (parts_.files.admit_write("io_submit", file, {begin, begin + size}) < size) return -ENOSPC;
  }
  const std::int64_t call = is_async_write(request) ? (is_vector ? SYS_pwritev : SYS_pwrite64)
                                                    : (is_vector ? SYS_preadv : SYS_pread64);
  return parts_.tracer.inject(thread, call,
                              {request.aio_fildes, request.aio_buf, request.aio_nbytes, offset, 0});
}

void AsyncIo::finish_submissions() {
  std::erase_if(submissions_, [&](Submission& submission) {
    Thread* const thread = parts_.threads.find(submission.thread_id);
    if (thread == nullptr || !thread->is_at_call) return true;
    if (thread->wait == Wait::Sync) return false;
    const auto sync_result = static_cast<std::int64_t>(thread->registers.rax);
    const auto context = contexts_.find(submission.context);
    for (Completion& done : submission.completions) {
      if (done.needs_sync && sync_result < 0) done.event.res = sync_result;
      if (context != contexts_.end()) context->second.push_back(done.event);
      if (!done.counter) continue;
      auto& words = parts_.tracer.shared().words = {1};
      parts_.tracer.inject(*thread, SYS_write,
                           {*done.counter, parts_.tracer.address_of(&words), sizeof words[0]});
    }
    thread->answer(std::ssize(submission.completions));
    parts_.threads.note_io();
    return true;
  });
}

void AsyncIo::get_events(Thread& thread) {
  if (thread.int_argument(1) < 0 || thread.int_argument(1) > thread.int_argument(2))
    return thread.answer(-EINVAL);
  parts_.waits.begin(
      thread, *this,
      thread.argument(4) == 0 ? kForever : nanoseconds_of(thread.load<timespec>(thread.argument(4))));
}

void AsyncIo::try_call(Thread& thread) {
  std::deque<io_event>* const events = context_of(thread);
  if (events != nullptr && std::ssize(*events) >= thread.int_argument(1)) deliver_events(thread, *events);
}

void AsyncIo::time_out(Thread& thread) {
  if (std::deque<io_event>* const events = context_of(thread)) deliver_events(thread, *events);
}

void AsyncIo::deliver_events(Thread& thread, std::deque<io_event>& events) {
  std::uint32_t count = 0;
  for (; !events.empty() && count < static_cast<std::uint32_t>(thread.argument(2));
       ++count, events.pop_front())
    thread.store(thread.argument(3) + count * sizeof(io_event), events.front());
  thread.answer(count);
}

}  // namespace pawl::sim::external
