#pragma once
// A node that speaks through its standard streams has no sockets. Some runtimes open one all the same.

#include "sim/linux/descriptors/streams.h"

namespace pawl::sim::external {

/// The thread is at a call that would create, name or address a socket. Throws CannotSimulate, unless the
/// program is known to do without.
void refuse_socket_call(Thread& thread, const Streams& streams);

}  // namespace pawl::sim::external
