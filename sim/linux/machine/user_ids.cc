#include "sim/linux/machine/user_ids.h"

#include <linux/capability.h>
#include <linux/limits.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

namespace pawl::sim::external {
namespace {

constexpr std::uint32_t kUnchangedId = UINT32_MAX;
/// Those that Docker grants by default.
constexpr std::uint64_t kContainerCapabilities = 0xa80425fb;

/// What a call asks of the three IDs.
Credentials::Ids wanted_ids(const Thread& thread, const Credentials::Ids& now, bool is_root) {
  const auto id = [&](int index) { return static_cast<std::uint32_t>(thread.argument(index)); };
  if (thread.call() == SYS_setresuid || thread.call() == SYS_setresgid) return {id(0), id(1), id(2)};
  if (thread.call() == SYS_setuid || thread.call() == SYS_setgid)
    return {is_root ? id(0) : kUnchangedId, id(0), is_root ? id(0) : kUnchangedId};
  const bool saves = id(0) != kUnchangedId || (id(1) != kUnchangedId && id(1) != now[0]);
  return {id(0), id(1), !saves ? kUnchangedId : id(1) != kUnchangedId ? id(1) : now[1]};
}

void set_more_groups(Thread& thread) {
  const auto count = static_cast<std::uint32_t>(thread.argument(0));
  if (count > NGROUPS_MAX) return thread.answer(-EINVAL);
  std::vector<std::uint32_t> groups(count);
  if (count > 0 && !thread.read(thread.argument(1), groups.data(), count * sizeof(std::uint32_t)))
    return thread.answer(-EFAULT);
  std::ranges::sort(groups);
  thread.group->user.more_groups = std::move(groups);
  thread.answer(0);
}

}  // namespace

void get_user_id(Kernel&, Thread& thread) {
  const Credentials& user = thread.group->user;
  const bool is_of_user = thread.call() == SYS_getuid || thread.call() == SYS_geteuid;
  const bool is_real = thread.call() == SYS_getuid || thread.call() == SYS_getgid;
  thread.answer((is_of_user ? user.users : user.groups)[is_real ? 0 : 1]);
}

void get_user_ids(Kernel&, Thread& thread) {
  const Credentials& user = thread.group->user;
  int index = 0;
  for (const std::uint32_t id : thread.call() == SYS_getresuid ? user.users : user.groups)
    thread.store(thread.argument(index++), id);
  thread.answer(0);
}

void get_more_groups(Kernel&, Thread& thread) {
  const std::vector<std::uint32_t>& groups = thread.group->user.more_groups;
  const int room = thread.int_argument(0);
  if (room != 0 && room < std::ssize(groups)) return thread.answer(-EINVAL);
  const bool is_stored =
      room == 0 || groups.empty() ||
      thread.write(thread.argument(1), groups.data(), groups.size() * sizeof(std::uint32_t));
  thread.answer(is_stored ? std::ssize(groups) : -EFAULT);
}

/// The threads of a process share their IDs here. So the C library's repetition of a call in each thread
/// changes nothing more.
void set_user_ids(Kernel&, Thread& thread) {
  if (thread.group->container == nullptr) return thread.answer(0);
  Credentials& user = thread.group->user;
  const std::int64_t call = thread.call();
  if (call == SYS_setgroups) return set_more_groups(thread);
  if (call == SYS_setfsuid) return thread.answer(user.effective().user);
  if (call == SYS_setfsgid) return thread.answer(user.effective().group);
  const bool is_of_user = call == SYS_setuid || call == SYS_setreuid || call == SYS_setresuid;
  // A tool such as setpriv keeps its capabilities while it changes the user, and sets the group afterwards.
  const bool may_choose = user.effective().user == 0 || !is_of_user;
  Credentials::Ids& ids = is_of_user ? user.users : user.groups;
  const Credentials::Ids wanted = wanted_ids(thread, ids, may_choose);
  const auto is_allowed = [&](std::uint32_t id) {
    return may_choose || id == kUnchangedId || std::ranges::count(ids, id) > 0;
  };
  if (!std::ranges::all_of(wanted, is_allowed)) return thread.answer(-EPERM);
  std::ranges::transform(wanted, ids, ids.begin(),
                         [](std::uint32_t id, std::uint32_t old) { return id == kUnchangedId ? old : id; });
  thread.answer(0);
}

std::uint64_t possible_capabilities(const Group& process) {
  return process.container != nullptr ? kContainerCapabilities : 0;
}

std::uint64_t capabilities_of(const Group& process) {
  return process.user.effective().user == 0 ? possible_capabilities(process) : 0;
}

void get_capabilities(Kernel&, Thread& thread) {
  const auto version = thread.load<std::uint32_t>(thread.argument(0));
  const auto own = static_cast<std::uint32_t>(capabilities_of(*thread.group));
  const __user_cap_data_struct first{.effective = own, .permitted = own, .inheritable = 0};
  if (version == _LINUX_CAPABILITY_VERSION_1) {
    thread.store(thread.argument(1), first);
  } else if (version == _LINUX_CAPABILITY_VERSION_2 || version == _LINUX_CAPABILITY_VERSION_3) {
    thread.store(thread.argument(1), std::array{first, __user_cap_data_struct{}});
  } else {
    // Libraries ask for the kernel's version in this way.
    thread.store(thread.argument(0), std::uint32_t{_LINUX_CAPABILITY_VERSION_3});
    if (thread.argument(1) != 0) return thread.answer(-EINVAL);
  }
  thread.answer(0);
}

}  // namespace pawl::sim::external
