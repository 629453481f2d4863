#include "sim/linux/sockets/local_sockets.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>

#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/machine/machine.h"

namespace pawl::sim::external {

/// Lies in SharedData::polls, behind the buffers of Paths.
struct LocalSockets::Scratch {
  sockaddr_un address;
  socklen_t address_size;
  msghdr message;
  iovec buffer;
  std::array<char, 4096> control;
};

namespace {

constexpr std::size_t kScratchOffset = 3 * 8192;
constexpr std::size_t kFamilySize = sizeof(sa_family_t);

/// As LocalName::name; empty for an address without a name. The error is an errno.
std::expected<std::string, int> load_local_name(const Thread& thread, std::uint64_t address,
                                                std::uint64_t size) {
  sockaddr_un raw{};
  if (size < kFamilySize || size > sizeof raw) return std::unexpected(EINVAL);
  if (!thread.read(address, &raw, size)) return std::unexpected(EFAULT);
  if (raw.sun_family != AF_UNIX) return std::unexpected(EINVAL);
  const std::size_t length = size - kFamilySize;
  return std::string(raw.sun_path, raw.sun_path[0] == '\0' ? length : strnlen(raw.sun_path, length));
}

ucred peer_credentials(const Group& process) {
  return {process.id, process.user.effective().user, process.user.effective().group};
}

bool is_socket_alive(std::uint64_t inode) {
  constexpr int kInodeColumn = 6;
  std::ifstream list("/proc/net/unix");
  for (std::string line; std::getline(list, line);) {
    std::istringstream fields(line);
    std::string field;
    for (int i = 0; i <= kInodeColumn; ++i) fields >> field;
    if (field == std::to_string(inode)) return true;
  }
  return false;
}

}  // namespace

LocalSockets::Scratch& LocalSockets::scratch() const {
  static_assert(kScratchOffset + sizeof(Scratch) <= sizeof SharedData::polls);
  return *reinterpret_cast<Scratch*>(reinterpret_cast<char*>(parts_.tracer.shared().polls.data()) +
                                     kScratchOffset);
}

void LocalSockets::bind(Thread& thread) {
  HostIpc& ipc = parts_.ipc;
  auto name = load_local_name(thread, thread.argument(1), static_cast<std::uint32_t>(thread.argument(2)));
  if (!name) return thread.answer(-name.error());
  Scratch& room = scratch();
  const auto place = [&](const void* member) { return parts_.tracer.address_of(member); };
  room.address_size = sizeof room.address;
  const std::int64_t named = parts_.tracer.inject(
      thread, SYS_getsockname, {thread.argument(0), place(&room.address), place(&room.address_size)});
  if (named < 0 || room.address_size > kFamilySize) return thread.answer(named < 0 ? named : -EINVAL);
  const std::size_t index = ipc.socket_names.size();
  if (name->empty()) *name = fmt::format("{}{:05x}", '\0', index);
  if (name->front() == '\0') {
    const auto holder = ipc.abstract_sockets.find(*name);
    if (holder != ipc.abstract_sockets.end() &&
        is_socket_alive(ipc.socket_names[holder->second].socket_inode))
      return thread.answer(-EADDRINUSE);
    ipc.abstract_sockets[*name] = index;
  } else {
    const auto file = make_file(thread, *name);
    if (!file) return thread.answer(file.error() == EEXIST ? -EADDRINUSE : -file.error());
    ipc.sockets_by_file[*file] = index;
  }
  ipc.socket_names.push_back({*name, descriptor_status(thread, thread.int_argument(0)).st_ino});
  set_real_address(index);
  thread.answer(
      parts_.tracer.inject(thread, SYS_bind, {thread.argument(0), place(&room.address), room.address_size}));
  // The program's umask is meant for the other file.
  fchmodat(ipc.socket_directory.get(), std::to_string(index).c_str(), S_IRUSR | S_IWUSR, 0);
  room = {};
}

/// Makes the file that the program sees, as a mknod of its own would. Returns as file_at().
std::expected<std::uint64_t, int> LocalSockets::make_file(Thread& thread, const std::string& path) {
  const user_regs_struct saved = thread.registers;
  auto& text = scratch().control = {};
  path.copy(text.data(), text.size() - 1);
  thread.registers.orig_rax = SYS_mknod;
  thread.set_argument(0, parts_.tracer.address_of(&text));
  thread.set_argument(1, S_IFSOCK | ACCESSPERMS);
  parts_.paths.with_real_paths(thread, [&] { parts_.names.change(thread); });
  const auto result =
      thread.call() < 0 ? static_cast<std::int64_t>(thread.registers.rax) : parts_.tracer.perform(thread);
  thread.registers = saved;
  if (result < 0) return std::unexpected(static_cast<int>(-result));
  return file_at(thread, path);
}

/// The key for HostIpc::sockets_by_file, or an errno. The sockets of the real machine do not exist.
std::expected<std::uint64_t, int> LocalSockets::file_at(Thread& thread, const std::string& path) {
  const auto status =
      parts_.paths.status_of(thread, {AT_FDCWD, parts_.paths.resolve(thread, {AT_FDCWD, path})}, 0);
  if (!status) return std::unexpected(status.error() == ENOTDIR ? ENOTDIR : ENOENT);
  if (!S_ISSOCK(status->st_mode)) return std::unexpected(ECONNREFUSED);
  if (const auto identity = parts_.disk.identity_of(real_file(*status))) return identity->inode;
  // The host that makes a socket is the first to ask for it.
  if (const ContainerView* const container = parts_.paths.container();
      container != nullptr && container->files.is_shared(status->st_dev) &&
      container->files.shared->socket_owners.try_emplace(status->st_ino, &container->files).first->second !=
          &container->files)
    thread.refuse(fmt::format("{} is a socket of another host; connect to that host through TCP", path));
  if (parts_.paths.is_in_memory(*status)) return ~(status->st_ino ^ (status->st_dev << 32U));
  return std::unexpected(ENOENT);
}

/// Puts the real form of the program's address into the scratch memory. Returns an errno, or 0.
int LocalSockets::aim_at(Thread& thread, std::uint64_t address, std::uint64_t size) {
  const auto name = load_local_name(thread, address, size);
  if (!name || name->empty()) return name ? EINVAL : name.error();
  const HostIpc& ipc = parts_.ipc;
  const auto aim = [&](const auto& indexes, const auto& key) {
    const auto found = indexes.find(key);
    if (found == indexes.end()) return ECONNREFUSED;
    set_real_address(found->second);
    return 0;
  };
  if (name->front() == '\0') return aim(ipc.abstract_sockets, *name);
  const auto file = file_at(thread, *name);
  return file ? aim(ipc.sockets_by_file, *file) : file.error();
}

void LocalSockets::set_real_address(std::size_t index) {
  Scratch& room = scratch();
  room.address = {AF_UNIX, {}};
  room.address_size = sizeof room.address;
  fmt::format("/proc/{}/fd/{}/{}", getpid(), parts_.ipc.socket_directory.get(), index)
      .copy(room.address.sun_path, sizeof room.address.sun_path - 1);
}

/// The bytes that the program gets for the real address in the scratch memory.
std::string LocalSockets::visible_address() const {
  const Scratch& room = scratch();
  std::string bytes(reinterpret_cast<const char*>(&room.address),
                    std::min<std::size_t>(room.address_size, kFamilySize));
  const char* const slash =
      room.address_size > kFamilySize ? std::strrchr(room.address.sun_path, '/') : nullptr;
  if (slash == nullptr) return bytes;
  const std::string& name = parts_.ipc.socket_names.at(std::strtoull(slash + 1, nullptr, 10)).name;
  return name.front() == '\0' ? bytes + name : bytes + name + '\0';
}

void LocalSockets::listen(Thread& thread) {
  parts_.ipc.socket_users[thread.group->pid] = peer_credentials(*thread.group);
  parts_.threads.note_io();
}

void LocalSockets::wait(Thread& thread, std::int64_t timeout) { parts_.waits.begin(thread, *this, timeout); }

void LocalSockets::try_call(Thread& thread) {
  const OpenFile file = parts_.descriptors.find(thread, thread.int_argument(0));
  const bool connects = thread.call() == SYS_connect;
  std::int64_t result = without_waiting(parts_.tracer, thread, thread.int_argument(0), file,
                                        [&] { return connects ? try_connect(thread) : try_accept(thread); });
  scratch() = {};
  if (result == -EAGAIN && !connects && may_wait(thread, file) && is_shut_for_reading(parts_.tracer, thread))
    result = -EINVAL;
  if (result == -EAGAIN) return;
  parts_.threads.note_io();
  thread.answer(result);
}

std::optional<std::vector<pollfd>> LocalSockets::awaited(Thread& thread) {
  if (thread.call() == SYS_connect) return std::nullopt;
  return std::vector<pollfd>{{thread.int_argument(0), POLLIN, 0}};
}

std::int64_t LocalSockets::try_connect(Thread& thread) {
  // This dissolves the connection of a datagram socket.
  if (thread.argument(2) >= kFamilySize && thread.load<sa_family_t>(thread.argument(1)) == AF_UNSPEC)
    return parts_.tracer.perform(thread);
  if (const int error = aim_at(thread, thread.argument(1), static_cast<std::uint32_t>(thread.argument(2))))
    return -error;
  parts_.ipc.socket_users[thread.group->pid] = peer_credentials(*thread.group);
  return parts_.tracer.inject(
      thread, SYS_connect,
      {thread.argument(0), parts_.tracer.address_of(&scratch().address), scratch().address_size});
}

/// Also makes a getsockname or getpeername, which have the same arguments.
std::int64_t LocalSockets::try_accept(Thread& thread) {
  Scratch& room = scratch() = {};
  room.address_size = sizeof room.address;
  const std::int64_t result =
      parts_.tracer.inject(thread, thread.call(),
                           {thread.argument(0), parts_.tracer.address_of(&room.address),
                            parts_.tracer.address_of(&room.address_size)});
  if (result >= 0) store_socket_address(thread, thread.argument(1), thread.argument(2), visible_address());
  return result;
}

void LocalSockets::report_name(Thread& thread) {
  thread.answer(try_accept(thread));
  scratch() = {};
}

bool LocalSockets::has_envelope(const Thread& thread) {
  if (thread.call() == SYS_sendto || thread.call() == SYS_recvfrom) return thread.argument(4) != 0;
  if (thread.call() != SYS_sendmsg && thread.call() != SYS_recvmsg) return false;
  const auto message = thread.load<msghdr>(thread.argument(1));
  return message.msg_name != nullptr || message.msg_controllen != 0;
}

/// Each of the four calls becomes a sendmsg or recvmsg whose address and control messages are in scratch
/// memory.
std::int64_t LocalSockets::transfer(Thread& thread) {
  const bool is_received = thread.call() == SYS_recvfrom || thread.call() == SYS_recvmsg;
  const bool has_header = thread.call() == SYS_sendmsg || thread.call() == SYS_recvmsg;
  const auto place = [&](const void* member) {
    return reinterpret_cast<void*>(parts_.tracer.address_of(member));
  };
  Scratch& room = scratch() = {};
  room.buffer = {reinterpret_cast<void*>(thread.argument(1)), thread.argument(2)};
  msghdr own{reinterpret_cast<void*>(thread.argument(4)),
             static_cast<socklen_t>(thread.argument(5)),
             static_cast<iovec*>(place(&room.buffer)),
             1,
             nullptr,
             0,
             0};
  if (has_header) own = thread.load<msghdr>(thread.argument(1));
  const auto name = reinterpret_cast<std::uint64_t>(own.msg_name);
  const auto own_control = reinterpret_cast<std::uint64_t>(own.msg_control);
  std::string control(own_control == 0 ? 0 : std::min(own.msg_controllen, room.control.size()), '\0');
  room.address_size = is_received ? sizeof room.address : 0;
  if (!is_received) {
    if (own.msg_controllen > room.control.size()) return -ENOBUFS;
    if (!thread.read(own_control, control.data(), control.size())) return -EFAULT;
    if (const int error = name == 0 || own.msg_namelen == 0 ? 0 : aim_at(thread, name, own.msg_namelen))
      return -error;
    parts_.ipc.socket_users[thread.group->pid] = peer_credentials(*thread.group);
    translate_credentials(thread, control, false);
    control.copy(room.control.data(), control.size());
  }
  room.message = {room.address_size == 0 ? nullptr : place(&room.address),
                  room.address_size,
                  own.msg_iov,
                  own.msg_iovlen,
                  control.empty() ? nullptr : place(&room.control),
                  control.size(),
                  0};
  const std::int64_t result =
      parts_.tracer.inject(thread, is_received ? SYS_recvmsg : SYS_sendmsg,
                           {thread.argument(0), parts_.tracer.address_of(&room.message),
                            static_cast<std::uint32_t>(transfer_flags(thread))});
  if (is_received && result >= 0) {
    room.address_size = room.message.msg_namelen;
    control.assign(room.control.data(), room.message.msg_controllen);
    translate_credentials(thread, control, true);
    if (has_header)
      finish_message(thread, thread.argument(1), {visible_address(), control, room.message.msg_flags});
    else
      store_socket_address(thread, name, thread.argument(5), visible_address());
  }
  room = {};
  return result;
}

void LocalSockets::translate_credentials(const Thread& thread, std::string& control, bool is_received) const {
  cmsghdr header{};
  for (std::size_t at = 0; at + CMSG_LEN(sizeof(ucred)) <= control.size();
       at += CMSG_ALIGN(header.cmsg_len)) {
    std::memcpy(&header, &control[at], sizeof header);
    if (header.cmsg_len < sizeof header || header.cmsg_len > control.size()) return;
    if (header.cmsg_level != SOL_SOCKET || header.cmsg_type != SCM_CREDENTIALS) continue;
    ucred sender{};
    std::memcpy(&sender, &control[at + sizeof header], sizeof sender);
    // The kernel refuses the ID 0, as it would any but the sender's own.
    if (!is_received)
      sender = {sender.pid == thread.group->id ? thread.group->pid : 0, getuid(), getgid()};
    else if (sender.pid != 0)
      sender = credentials_of(sender.pid);
    std::memcpy(&control[at + sizeof header], &sender, sizeof sender);
  }
}

ucred LocalSockets::credentials_of(pid_t pid) const {
  const auto process = std::ranges::find(parts_.threads.groups(), pid, &Group::pid);
  if (process != parts_.threads.groups().end()) return peer_credentials(*process);
  const auto other = parts_.ipc.socket_users.find(pid);
  return other == parts_.ipc.socket_users.end() ? ucred{ThreadTable::kOutsideId, kHostUser, kHostUser}
                                                : other->second;
}

}  // namespace pawl::sim::external
