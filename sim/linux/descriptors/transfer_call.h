#pragma once
// The arguments of the calls that read, write, receive or send.

#include <sys/uio.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

/// Those of the array at this address.
std::vector<iovec> load_buffers(const Tracee& thread, std::uint64_t address, std::uint64_t count);
std::vector<iovec> buffers_of(const Tracee& thread);
/// Those of the msghdr at this address.
std::vector<iovec> buffers_of_message(const Tracee& thread, std::uint64_t header);
/// The flags of a call of the families of recv and send; 0 for other calls.
int transfer_flags(const Tracee& thread);
bool is_receiving(const Tracee& thread);
bool may_wait(const Tracee& thread, const OpenFile& file);
/// The buffers of the thread's call, without the bytes that it has moved already.
std::vector<iovec> remaining_buffers(const Thread& thread);
/// Whether it sends to an address of its own.
bool names_destination(const Tracee& thread);

/// Runs `action` while the descriptor does not block, and returns its result.
std::int64_t without_waiting(Tracer& tracer, Thread& thread, int descriptor, const OpenFile& file,
                             const std::function<std::int64_t()>& action);

/// Of the socket that is the call's first argument. Linux then ends an accept or a read of datagrams that
/// would wait, although the same call without waiting still gives EAGAIN.
bool is_shut_for_reading(Tracer& tracer, Thread& thread);

template <class Value>
std::string raw_bytes(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

/// Stores as much of an address as the socklen_t at `size_place` allows, and there its whole size.
void store_socket_address(const Tracee& thread, std::uint64_t place, std::uint64_t size_place,
                          const std::string& address);

/// What recvmsg reports beside the bytes.
struct Envelope {
  std::string sender{};
  std::string control{};
  int flags = 0;
};
/// Stores it in the msghdr at this address.
void finish_message(const Tracee& thread, std::uint64_t header, const Envelope& envelope);

/// Makes the thread's read or write of a stream socket on the supervisor's copy of it, without waiting.
/// Returns the result. Nothing if the program must make the call itself, because it needs a signal or EFAULT.
std::optional<std::int64_t> transfer_on_copy(const Tracee& thread, int copy,
                                             const std::vector<iovec>& buffers);

}  // namespace pawl::sim::external
