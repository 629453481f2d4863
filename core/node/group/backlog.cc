#include "core/node/group/backlog.h"

#include "core/node/group/admission.h"
#include "core/node/group/queued_waiters.h"
#include "core/node/group/value_loader.h"

namespace pawl::node {

std::uint64_t Backlog::count() const {
  const std::uint64_t parked = queries.count() + ephemeral.parked_count() + queued.count() + loader.count();
  return pending.count() + admission.held_count() + parked + forwarded_count();
}

std::uint64_t Backlog::forwarded_count() const {
  return forwarded.waiting_count() + local_reads.load().count;
}

std::uint64_t Backlog::forwarded_bytes() const {
  return forwarded.waiting_bytes() + local_reads.load().bytes;
}

std::uint64_t Backlog::kept_bytes() const { return pending.bytes() + admission.held_bytes(); }

}  // namespace pawl::node
