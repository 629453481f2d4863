#pragma once
// The requests that were answered under idempotency keys and are remembered, with the sum of their rows'
// hashes. There may be millions, so each takes as little memory as its numbers do. AnsweredRequests decides
// which are remembered; the table keeps the books, and the order in which they go.
//
// Memory is counted in places. Numbers that were handed out have one; the answer to a transaction two, and
// two more for each of its steps; any other three; and each one more for every hundred bytes of names in it.

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/machine/requests/free_form_queue.h"
#include "core/machine/requests/packed_answer.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/requests/sorted_queue.h"
#include "core/machine/row.h"
#include "core/machine/slab.h"

namespace pawl::machine {

/// Places that requests take, by the numbers of their names' roots.
class Places {
 public:
  std::uint64_t all() const { return all_; }
  std::uint64_t of(std::uint64_t root) const {
    const auto found = std::ranges::lower_bound(shares_, root, {}, &Share::root);
    return found != shares_.end() && found->root == root ? found->places : 0;
  }
  /// How many roots have some.
  std::uint64_t roots() const { return shares_.size(); }
  /// Who has most; of several the first one. Somebody has some.
  std::uint64_t greediest() const { return std::ranges::max_element(shares_, {}, &Share::places)->root; }
  void add(std::uint64_t root, std::uint64_t places) {
    auto share = std::ranges::lower_bound(shares_, root, {}, &Share::root);
    if (share == shares_.end() || share->root != root) share = shares_.insert(share, {root, 0});
    share->places += places;
    all_ += places;
  }
  void remove(std::uint64_t root, std::uint64_t places) {
    const auto share = std::ranges::lower_bound(shares_, root, {}, &Share::root);
    share->places -= places;
    all_ -= places;
    if (share->places == 0) shares_.erase(share);
  }
  void add(const Places& part) {
    for (const Share& share : part.shares_) add(share.root, share.places);
  }

 private:
  struct Share {
    std::uint64_t root;
    std::uint64_t places;
  };
  std::uint64_t all_ = 0;
  /// Of those who have some, by root.
  std::vector<Share> shares_;
};

class RequestTable {
 public:
  struct Record {
    std::uint64_t order = 0;
    std::uint64_t fingerprint = 0;
    ClusterTime at{};
    PackedAnswer answer{};
  };

  /// False: there is one under that key already.
  [[nodiscard]] bool add(const RememberedRequest& row);
  /// The same, for the usual ones.
  [[nodiscard]] bool add(const RememberedNumbers& row);
  /// Takes over all of another part of the same requests. False: one of them is here already.
  [[nodiscard]] bool add(RequestTable&& part);

  /// Null: none of that root was remembered under that key, nor one of an unknown root. Valid until the next
  /// change.
  const Record* find(const RequestKey& key, std::uint64_t root) const;
  Outcome answer_of(const Record& record) const;

  /// Of the root the one whose key has the oldest time inside; null: there is none.
  const Record* first_timed(std::uint64_t root) const;
  /// The time inside its key; there is one.
  WallTime first_time(std::uint64_t root) const { return timed_.at(root).front().key.time(); }
  /// Of these first ones of all roots but kPortRoot the one that was answered first; null: there is none.
  const Record* first_timed() const {
    return firsts_.empty() ? nullptr : first_timed(firsts_.begin()->second);
  }
  /// The same among the roots whose first key is dated `latest` or earlier.
  const Record* first_timed_until(WallTime latest) const;
  /// When first_timed() was answered.
  std::optional<ClusterTime> first_timed_at() const {
    return firsts_.empty() ? std::nullopt : std::optional(firsts_.begin()->first);
  }
  /// Of the free-form ones the one that was answered first; null: there is none.
  const Record* first_free_form() const;
  /// Takes it out; there is one.
  RememberedRequest take_first_timed(std::uint64_t root);
  RememberedRequest take_first_free_form();

  std::uint64_t timed_count() const { return timed_count_; }
  std::uint64_t free_form_count() const { return free_form_.size(); }
  std::uint64_t count() const { return timed_count() + free_form_count(); }
  /// What a request takes with that answer.
  static std::uint64_t places_of(const Outcome& answer);
  /// What an answer counts for beside Retention::answer_bytes_max: 16 bytes for it or for each of its steps,
  /// and its texts.
  static std::uint64_t bytes_of(const Outcome& answer);
  const Places& timed_places() const { return timed_places_; }
  const Places& free_form_places() const { return free_form_places_; }

  /// The largest that there ever was; 0: none.
  std::uint64_t newest_order() const { return newest_order_; }
  Digest digest() const { return digest_; }
  /// By order.
  void append_rows(std::vector<Row>& rows) const;

  /// Whether they hold the same requests.
  bool operator==(const RequestTable& other) const {
    return count() == other.count() && digest_ == other.digest_;
  }

 private:
  struct Timed {
    TimedKey key;
    Record record;
  };
  struct FreeForm {
    FreeFormKey key;
    Record record;
  };

  Record record_of(const RememberedRequest& row);
  void drop_answer(const Record& record);
  RememberedRequest row_of(const RequestKey& key, const Record& record) const;
  RememberedRequest take(const RequestKey& key, const Record& record, Places& places);
  bool insert(const Timed& timed);
  void note_first(std::uint64_t root, const Record* before);

  /// By roots; none is empty.
  std::map<std::uint64_t, SortedQueue<Timed>> timed_;
  std::uint64_t timed_count_ = 0;
  /// When the first one of each root was answered.
  std::set<std::pair<ClusterTime, std::uint64_t>> firsts_;
  FreeFormQueue<FreeForm> free_form_;
  Places timed_places_;
  Places free_form_places_;
  /// The boxes of PackedAnswer.
  Slab<std::shared_ptr<const Outcome>> others_;
  std::uint64_t newest_order_ = 0;
  Digest digest_;
};

}  // namespace pawl::machine
