#pragma once
// What a system has to say beside sim/system/system.h so that its small worlds can be searched:
//
//   S::sample_requests()        a few requests that clients may send
//   S::fingerprint(node, now)   all that decides what a node will do, its instants counted from `now`: two
//                               are equal exactly if nobody could ever tell the nodes apart
//   S::fingerprint(message)     all that a message says; also (image) and (write), if they are two types
//   S::fingerprint(oracles)     all that the oracles remember, if there are any
//   S::small_worlds()           the small worlds that have a name; PlainSystem has some
//
// Numbers of writes count by their order alone, and what only tells lives or runs apart does not count. A
// fingerprint that leaves out what does matter hides states from the search.

#include <concepts>
#include <span>
#include <vector>

#include "core/base/digest.h"
#include "sim/run/plain_system.h"
#include "sim/scenario/plain_plan.h"
#include "sim/system/small_bounds.h"

namespace pawl::sim::explore {

/// `static_assert(SmallSystem<S>)` says what is missing.
template <class S>
concept SmallSystem =
    System<S> && std::derived_from<typename S::Plan, PlainPlan> && std::copyable<typename S::Node> &&
    std::copyable<typename S::Image> && std::copyable<typename S::Message> &&
    std::copyable<typename S::Write> && std::copyable<typename S::Oracles> &&
    std::same_as<typename Lookups<S>::Lookup, Nothing> &&
    requires(const typename S::Node& node, Now now, const typename S::Message& message,
             const typename S::Image& image, const typename S::Write& write) {
      { S::sample_requests() } -> std::convertible_to<std::vector<typename S::Request>>;
      { S::fingerprint(node, now) } -> std::same_as<Digest>;
      { S::fingerprint(message) } -> std::same_as<Digest>;
      { S::fingerprint(image) } -> std::same_as<Digest>;
      { S::fingerprint(write) } -> std::same_as<Digest>;
      { S::small_worlds() } -> std::convertible_to<std::span<const SmallBounds>>;
    } &&
    (std::same_as<typename S::Oracles, PlainOracles<S>> || requires(const typename S::Oracles& oracles) {
      { S::fingerprint(oracles) } -> std::same_as<Digest>;
    });

}  // namespace pawl::sim::explore
