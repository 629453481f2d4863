#include "sim/linux/memory/semaphores.h"

#include <sys/sem.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/memory/shared_segments.h"

namespace pawl::sim::external {
namespace {

// Linux's limits.
constexpr int kSemaphoresMax = 32'000;
constexpr int kSemaphoreValueMax = 32'767;
constexpr std::uint64_t kOperationsMax = 500;

}  // namespace

Semaphores::~Semaphores() {
  for (const int process_id : undoers_) undo(process_id);
}

void Semaphores::get(Thread& thread) {
  const int count = thread.int_argument(1);
  if (count < 0 || count > kSemaphoresMax) return thread.answer(-EINVAL);
  const auto fits = [&](const SemaphoreSet& set) { return count <= std::ssize(set.values); };
  if (answers_ipc_lookup(thread, ipc_.semaphores, fits)) return;
  if (count == 0) return thread.answer(-EINVAL);
  if (std::ssize(ipc_.semaphores) >= kSemaphoresMax) return thread.answer(-ENOSPC);
  ipc_.semaphores[++ipc_.last_id] = {.key = thread.int_argument(0),
                                     .mode = thread.int_argument(2) & ACCESSPERMS,
                                     .values = std::vector<int>(static_cast<std::size_t>(count))};
  thread.answer(ipc_.last_id);
}

void Semaphores::operate(Thread& thread) {
  if (thread.argument(2) > kOperationsMax) return thread.answer(-E2BIG);
  if (thread.argument(2) == 0 || !ipc_.semaphores.contains(thread.int_argument(0)))
    return thread.answer(-EINVAL);
  const bool has_timeout = thread.call() == SYS_semtimedop && thread.argument(3) != 0;
  waits_.begin(thread, *this,
               has_timeout ? nanoseconds_of(thread.load<timespec>(thread.argument(3))) : kForever);
}

/// All operations take effect together, or none does.
void Semaphores::try_call(Thread& thread) {
  undo_ended();
  const auto found = ipc_.semaphores.find(thread.int_argument(0));
  if (found == ipc_.semaphores.end()) return thread.answer(-EIDRM);
  SemaphoreSet& set = found->second;
  std::vector<sembuf> operations(thread.argument(2));
  if (!thread.read(thread.argument(1), operations.data(), operations.size() * sizeof(sembuf)))
    return thread.answer(-EFAULT);
  std::vector<int> values = set.values;
  for (const sembuf& operation : operations) {
    if (operation.sem_num >= values.size()) return thread.answer(-EFBIG);
    const int value = values[operation.sem_num] += operation.sem_op;
    if (value > kSemaphoreValueMax) return thread.answer(-ERANGE);
    if (value < 0 || (operation.sem_op == 0 && value != 0))
      return (operation.sem_flg & IPC_NOWAIT) != 0 ? thread.answer(-EAGAIN) : void();
  }
  set.values = std::move(values);
  for (const sembuf& operation : operations) {
    if ((operation.sem_flg & SEM_UNDO) == 0) continue;
    std::vector<int>& changes = set.undo[thread.group->id];
    changes.resize(set.values.size());
    changes[operation.sem_num] -= operation.sem_op;
    undoers_.insert(thread.group->id);
  }
  threads_.note_io();
  thread.answer(0);
}

void Semaphores::control(Thread& thread) {
  undo_ended();
  const auto found = ipc_.semaphores.find(thread.int_argument(0));
  if (found == ipc_.semaphores.end()) return thread.answer(-EINVAL);
  SemaphoreSet& set = found->second;
  const std::uint64_t index = static_cast<std::uint32_t>(thread.argument(1));
  threads_.note_io();
  switch (thread.int_argument(2)) {
    case IPC_RMID: ipc_.semaphores.erase(found); break;
    case IPC_SET:
      set.mode = static_cast<int>(thread.load<ipc_perm>(thread.argument(3)).mode & ACCESSPERMS);
      break;
    case IPC_STAT: {
      semid_ds status{};
      status.sem_perm = ipc_permissions(set.key, set.mode);
      status.sem_nsems = set.values.size();
      thread.store(thread.argument(3), status);
      break;
    }
    case GETVAL: return thread.answer(index < set.values.size() ? set.values[index] : -EINVAL);
    case GETALL: {
      const std::vector<unsigned short> values(set.values.begin(), set.values.end());
      thread.write(thread.argument(3), values.data(), values.size() * sizeof(short));
      break;
    }
    default: return thread.answer(set_values(thread, set));
  }
  thread.answer(0);
}

/// SETVAL and SETALL.
std::int64_t Semaphores::set_values(Thread& thread, SemaphoreSet& set) {
  std::size_t first = 0;
  std::vector<int> values{thread.int_argument(3)};
  if (thread.int_argument(2) == SETALL) {
    std::vector<unsigned short> all(set.values.size());
    if (!thread.read(thread.argument(3), all.data(), all.size() * sizeof(short))) return -EFAULT;
    values.assign(all.begin(), all.end());
  } else if (first = static_cast<std::uint32_t>(thread.argument(1)); first >= set.values.size()) {
    return -EINVAL;
  }
  if (std::ranges::any_of(values, [](int value) { return value < 0 || value > kSemaphoreValueMax; }))
    return -ERANGE;
  for (std::size_t i = 0; i < values.size(); ++i) {
    set.values[first + i] = values[i];
    for (auto& [process_id, changes] : set.undo) changes[first + i] = 0;
  }
  return 0;
}

/// The end of a process makes every waiter try again, so this can be done late.
void Semaphores::undo_ended() {
  std::erase_if(undoers_, [&](int process_id) {
    const Group* const process = threads_.find_process(process_id);
    if (process != nullptr && !process->has_ended) return false;
    undo(process_id);
    return true;
  });
}

void Semaphores::undo(int process_id) {
  for (auto& [id, set] : ipc_.semaphores) {
    const auto changes = set.undo.extract(process_id);
    for (std::size_t i = 0; changes && i < set.values.size(); ++i)
      set.values[i] = std::clamp(set.values[i] + changes.mapped()[i], 0, kSemaphoreValueMax);
  }
}

}  // namespace pawl::sim::external
