#pragma once
// A busy leader need not hurry to more members than its quorum takes. The voters that are furthest get every
// entry at once. What is meant for the others gathers for kPeriod: one message, one sync and one answer then
// serve many entries. It leaves together with a newest entry, so each time is a race, which the leader's own
// disk runs, too: who is done first is furthest, and a member that is slow or gone costs about kWaitMax once.
//
// ("Thrifty" in Moraru et al., "There Is More Consensus in Egalitarian Parliaments", 2013.)

#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/node/effects.h"

namespace pawl::real {

class Thrift {
 public:
  /// Who was sent nothing for so long gets an entry at once.
  static constexpr Duration kPeriod = milliseconds(2);
  /// If no newer entry comes, what has gathered leaves so long after the last that left.
  static constexpr Duration kWaitMax = milliseconds(3);

  using Frames = std::vector<std::string>;
  struct Leaving {
    NodeId to;
    Frames frames;
  };
  /// A voter has the log durably up to `match`.
  struct Standing {
    NodeId voter;
    LogIndex match;
  };

  /// After each step: all voters, the leader among them. None: nobody can be done without.
  void rank(std::span<const Standing> voters);
  /// `frames` are the envelope's. Returns what leaves for its receiver now: nothing, or all in its order.
  Frames pass(const node::Envelope& envelope, Frames frames, Instant now);
  /// What has waited long enough, or is needed after all.
  std::vector<Leaving> take_due(Instant now);
  /// kNever: nothing waits.
  Instant wake_at() const;

 private:
  struct Voter {
    NodeId node;
    LogIndex match{};
    bool votes = false;
    bool is_spare = false;
    Instant sent_at{};
    Frames waiting{};
  };
  /// The furthest first; of equal ones who was further last.
  std::vector<Voter> voters_;
};

}  // namespace pawl::real
