#pragma once
// The options of simulated sockets, as the program passes them.

#include <cstdint>

#include "sim/linux/net/host_network.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

struct OptionForm {
  /// Until the program sets it.
  int initial = 0;
  std::size_t size = sizeof(int);
};

/// Answers a getsockopt or setsockopt of an option that the socket stores.
void access_socket_option(Thread& thread, Socket& socket, OptionForm form);
/// Answers a getsockopt of TCP_INFO.
void report_tcp_state(Thread& thread, const Socket& socket);
/// Answers a getsockopt or setsockopt of TCP_CONGESTION.
void access_congestion_name(Thread& thread, Socket& socket);
/// Answers a getsockopt of an option that only describes the socket, such as SO_TYPE.
void report_socket_option(Thread& thread, Socket& socket);

}  // namespace pawl::sim::external
