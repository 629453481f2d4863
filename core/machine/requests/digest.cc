// What of a remembered request counts in the digest of the state.

#include "core/machine/locks/digest.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/messages.h"
#include "core/machine/kinds.h"
#include "core/machine/row.h"
#include "core/machine/sequences/digest.h"
#include "core/machine/store/messages.h"

namespace pawl::machine {
namespace {

void add_key(Hasher& hasher, const TimedKey& key) { hasher.add(key.high).add(key.low).add(key.scope); }

template <class AnyAnswer>
void add_answer(Hasher& hasher, const AnyAnswer& answer) {
  hasher.add(std::uint64_t{answer.index()});
  std::visit(Overloaded{
                 [&](const Created& created) {
                   add(hasher, created.sequence);
                   hasher.add(std::uint64_t{created.is_new});
                 },
                 [&](const Reserved& reserved) { add(hasher, reserved); },
                 [&](const Deleted& deleted) { hasher.add(deleted.incarnation); },
                 [&](const Found& found) { add(hasher, found.sequence); },
                 [](const Missing&) {},
                 [&](const StoreResult& it) { add_to_hash(hasher, *it.result); },
                 [&](const CommitResult& it) { add_to_hash(hasher, *it.reply); },
                 [&](const Listed& listed) {
                   hasher.add(std::uint64_t{listed.sequences.size()}).add(std::uint64_t{listed.more});
                   for (const Sequence& sequence : listed.sequences) add(hasher, sequence);
                 },
                 [&](const Locked& locked) { add(hasher, locked.lock); },
                 [&](const InLine& in_line) { hasher.add(in_line.token); },
                 [&](const Released& released) { hasher.add(released.token); },
                 [&](const LocksListed& listed) {
                   hasher.add(std::uint64_t{listed.claims.size()}).add(std::uint64_t{listed.more});
                   for (const ListedClaim& claim : listed.claims) add(hasher, claim.lock);
                 },
                 [&](const Transacted& transacted) {
                   hasher.add(std::uint64_t{transacted.answers.size()});
                   for (const StepAnswer& each : transacted.answers) add_answer(hasher, each);
                   // Nothing of the other branch: its digest is older than branches are.
                   if (transacted.branch == Branch::Else) hasher.add(std::uint64_t{1});
                 },
             },
             answer);
}

}  // namespace

Digest digest_of(const RememberedRequest& request) {
  Hasher hasher = begin_hash(RowKind::Request);
  hasher.add(request.order).add(std::uint64_t{request.key.index()});
  std::visit(Overloaded{[&](const TimedKey& key) { add_key(hasher, key); },
                        [&](const FreeFormKey& key) { hasher.add(key.high).add(key.low); }},
             request.key);
  hasher.add(request.fingerprint).add(request.at.ns);
  hasher.add(std::uint64_t{request.answer.has_value()});
  if (request.answer) {
    add_answer(hasher, *request.answer);
  } else {
    hasher.add(static_cast<std::uint64_t>(request.answer.error().code));
    if (const Error& error = request.answer.error(); error.code == ErrorCode::AlreadyDone)
      hasher.add(error.revision).add(std::uint64_t{error.took_else});
  }
  return hasher.finish();
}

Digest digest_of(const RememberedNumbers& request) {
  static const std::uint64_t kKind = RequestKey(request.key).index();
  static const std::uint64_t kAnswer = Answer(request.numbers).index();
  Hasher hasher = begin_hash(RowKind::Request);
  hasher.add(request.order).add(kKind);
  add_key(hasher, request.key);
  hasher.add(request.fingerprint).add(request.at.ns).add(std::uint64_t{1}).add(kAnswer);
  add(hasher, request.numbers);
  return hasher.finish();
}

}  // namespace pawl::machine
