#pragma once
// A ReadRound as a message of peer.proto. The node checks the groups and numbers.

#include "core/node/read_round.h"
#include "core/wire/peer.pb.h"

namespace pawl::wire {

void write_read_round(const node::ReadRound& from, proto::ReadRound& to);
node::ReadRound read_read_round(const proto::ReadRound& from);

}  // namespace pawl::wire
