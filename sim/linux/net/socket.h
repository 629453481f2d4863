#pragma once
// A socket of a simulated host. The program holds a stand-in: a connected AF_UNIX socket whose other end
// is here. So the real kernel does reads, writes, epoll, dup, fork and the last close.

#include <sys/socket.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/net/inbox_filter.h"
#include "sim/linux/net/tcp_connection.h"

namespace pawl::sim::external {

/// SO_SNDBUF of both ends of a stand-in. The kernel doubles it.
inline constexpr int kStandInBufferSize = 64 << 10;
/// A connecting socket sends so many bytes to its other end. While they lie unread it is not writable.
inline constexpr std::size_t kFillerSize = 32U << 10U;

struct Datagram {
  Address from{};
  Address to{};
  std::string bytes{};
  /// It stands for the error ECONNREFUSED.
  bool is_refusal = false;
};

struct Socket {
  enum class Role : std::uint8_t { Unused, Listener, Stream, Datagram };

  int id = 0;
  Role role = Role::Unused;
  /// AF_INET or AF_INET6. With Role::Datagram it may be AF_NETLINK.
  int family = AF_INET;
  /// Open from socket() or accept() until the last close, or until the connection has ended.
  FileDescriptor end{};
  /// The real one of the program's end.
  std::uint64_t stand_in_inode = 0;
  Address local{};
  Address remote{};
  /// By level and name, as the program set them.
  std::map<std::pair<int, int>, std::string> options{};

  // Of a stream.
  /// Null once it has ended and the program has got all its bytes.
  std::unique_ptr<TcpConnection> connection{};
  /// The filler lies in the stand-in.
  bool is_connecting = false;
  bool is_connect_reported = false;
  /// Reported once, by SO_ERROR, connect, a read or a write.
  int error = 0;
  /// The ID of the listener through which it came, until it is accepted.
  int listener = 0;
  bool is_in_backlog = false;
  bool has_read_end = false;
  bool has_passed_end = false;
  /// What arrives waits in the connection.
  bool is_withheld = false;
  /// It is mostly null.
  std::shared_ptr<InboxFilter> filter{};
  /// The offset of the next byte that the program or the filter gets.
  std::uint64_t passed_size = 0;
  /// The deadline of its connection as of the last exchange.
  std::int64_t planned_at = INT64_MAX;
  /// Writes of the program since the stand-in was last drained.
  std::uint32_t write_count = 0;

  // Of a listener.
  /// The IDs of the established connections. The stand-in holds a byte for each of the first `announced`.
  std::deque<int> backlog{};
  std::size_t backlog_max = 0;
  std::size_t announced = 0;

  // Of a datagram socket.
  /// Those that have arrived. They are announced as connections are.
  std::deque<Datagram> datagrams{};
  /// While it is connected: its address before that.
  std::optional<Address> unconnected{};
  /// The size of the datagrams, with the kernel's overhead.
  std::size_t datagram_bytes = 0;
  bool is_shut_for_reading = false;
  bool is_shut_for_writing = false;

  /// Whether bytes wait for room in the stand-in.
  bool has_unpassed_bytes() const {
    return !connection->inbox().empty() || (filter && !filter->output().empty());
  }

  /// The option's value as this type, or `otherwise` if the program has not set it.
  template <class Value>
  Value option(int level, int name, Value otherwise) const {
    if (const auto found = options.find({level, name}); found != options.end())
      found->second.copy(reinterpret_cast<char*>(&otherwise), sizeof otherwise);
    return otherwise;
  }
};

/// Moves what the program has written or closed into the connection. `events` are those of poll() for the
/// end. Returns whether a thread that waits to write may go on.
bool drain_stand_in(Socket& socket, short events);
/// The offset in the stream at which the program's next write begins. The socket has a connection.
std::uint64_t next_offset(const Socket& socket);
/// Shows the program what has happened to the socket. Returns whether there was anything.
bool fill_stand_in(Socket& socket);
TcpTimeouts timeouts_of(const Socket& socket);
/// Whether the socket would take packets of IPv6, or of IPv4, if it were bound to `bound`.
bool serves_version(const Socket& socket, Address bound, bool is_v6);

/// Drops the datagram if the socket's buffer is full.
void add_datagram(Socket& socket, Datagram datagram);
/// The program has taken the first one, and its byte.
void remove_datagram(Socket& socket);
inline bool has_refusal(const Socket& socket) {
  return !socket.datagrams.empty() && socket.datagrams.front().is_refusal;
}

}  // namespace pawl::sim::external
