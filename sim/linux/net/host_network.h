#pragma once
// The sockets of one host, from its start to its next power cut. All its programs share them. No real network
// is ever involved. Functions that return an int give 0 or a negative errno.

#include <sys/types.h>
#include <sys/un.h>

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/choices.h"
#include "sim/linux/net/socket.h"

namespace pawl::sim::external {

/// Members throw CannotSimulate if the real machine refuses a socket.
class HostNetwork {
 public:
  struct Identity {
    /// From 0.
    std::uint32_t index = 0;
    std::uint32_t host_count = 0;
    std::uint64_t life = 0;
  };
  /// `choices` must outlive this. Writes longer than `segment_size` may arrive in pieces.
  HostNetwork(const Identity& identity, Choices& choices, std::uint64_t segment_size);

  // For the supervisor.
  /// A stand-in connects to this abstract address to hand over its other end.
  const sockaddr_un& meeting_point() const { return meeting_address_; }
  std::size_t meeting_point_size() const { return meeting_address_size_; }
  Socket& create();
  /// The process has just connected a stand-in, which /proc calls `name`.
  void attach(Socket& socket, const std::string& name, pid_t process);
  /// The ID of the socket whose stand-in has this name; 0 if there is none.
  int id_of(const std::string& name) const;
  /// The next exchange() looks at it.
  Socket& at(int id) { return touch(sockets_.at(id)); }
  int bind(Socket& socket, Address address);
  int listen(Socket& socket, int backlog);
  /// The stand-in must get its filler next.
  int connect(Socket& socket, Address address);
  // For Role::Datagram.
  int connect_datagrams(Socket& socket, Address address);
  static void disconnect_datagrams(Socket& socket);
  int send_datagram(Socket& socket, Address to, std::string bytes);
  std::uint32_t own_ip() const { return ip_of_host(identity_.index); }
  Address shown(Address address) const { return shown_address(redirects_, address); }
  /// Those that a program holds and that listen, have a connection, or are bound for datagrams.
  std::vector<const Socket*> open_sockets() const;
  /// The program is about to write at most so many bytes to the stand-in.
  void will_write(Socket& socket, std::uint64_t size);

  // For the host.
  void receive(Segment segment, std::int64_t now);
  /// Moves bytes between the stand-ins and the connections. Returns whether a program may notice.
  bool exchange(std::int64_t now);
  /// For other hosts.
  std::vector<Segment> take_segments() { return std::exchange(outgoing_, {}); }
  /// When exchange() has something to do by itself; INT64_MAX if never.
  std::int64_t deadline() const;
  void reset_connections_with(std::uint32_t host);
  // Of a connection that a program of this host has made.
  /// The program still holds it.
  bool is_open(std::uint64_t connection) const;
  void reset(std::uint64_t connection);
  /// What arrives is acknowledged, but the program does not get it.
  void set_withheld(std::uint64_t connection, bool is_withheld);
  /// Call it again whenever the filter has new output by itself.
  void set_filter(std::uint64_t connection, std::shared_ptr<InboxFilter> filter);
  /// Port 0 stands for any.
  bool is_listening(std::uint16_t port) const;
  std::set<std::uint16_t> listening_ports() const;
  /// The hosts from this index on reach loopback listeners too, and seem to connect from the loopback
  /// address.
  void take_as_local(std::uint32_t first_host) { first_local_host_ = first_host; }
  void add_redirects(const std::vector<Redirect>& more) {
    redirects_.insert(redirects_.end(), more.begin(), more.end());
  }

 private:
  Address redirected(Address address) const;
  bool is_local(Address address) const { return is_loopback(address.ip) || address.ip == own_ip(); }
  std::expected<Address, int> route(Socket& socket, Address& to);
  void receive_datagram(Segment segment);
  Socket* listener_at(Address address);
  bool is_in_use(const Socket& socket, Address address);
  std::uint16_t free_port();
  void begin_connection(Socket& socket, const Endpoint& self);
  Socket& touch(Socket& socket);
  void drain_all();
  void plan_next_visit(Socket& socket);
  void queue_for_accept(Socket& socket);
  void remove_if_done(Socket& socket);

  Identity identity_;
  Choices& choices_;
  std::uint64_t segment_size_;
  FileDescriptor meeting_;
  sockaddr_un meeting_address_{};
  std::size_t meeting_address_size_ = 0;
  /// A socket stays, because a program may ask for its addresses after its connection has ended.
  std::map<int, Socket> sockets_;
  std::map<std::string, int> ids_by_name_;
  /// Those with an open end that are no streams, in the order of their creation.
  std::vector<Socket*> unconnected_;
  /// An epoll instance for the open ends.
  FileDescriptor poller_;
  /// The IDs of the sockets to which something has happened. exchange() looks at no others.
  std::set<int> touched_;
  /// Socket::planned_at and the ID, of those that have a timer.
  std::set<std::pair<std::int64_t, int>> timers_;
  /// By Endpoint::connection and is_initiator.
  std::map<std::pair<std::uint64_t, bool>, Socket*> connected_;
  std::vector<Segment> outgoing_;
  std::uint64_t port_count_ = 0;
  std::uint32_t first_local_host_ = UINT32_MAX;
  std::vector<Redirect> redirects_;
  bool has_news_ = false;
};

}  // namespace pawl::sim::external
