#pragma once
// What other threads have for the loop: submissions of edges, questions for the status, how far the disk is.
// One lock, and one wake-up of the loop for all that gathers between two of its turns.

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/host/edge.h"

namespace pawl::real {

struct Submission {
  node::Ask content;
  node::WhenNotLeader when_not_leader = node::WhenNotLeader::Refuse;
  std::function<void(Answered)> done;
  Instant deadline = kNever;
  CallerPtr caller{};
  Instant submitted_at{};
};

struct OrderGiven {
  Order order;
  std::function<void(Ordered)> done;
};

struct InboxContent {
  std::vector<Submission> submissions;
  std::vector<std::function<void(NodeStatus)>> status_questions;
  std::vector<OrderGiven> orders;
  /// 0: nothing new.
  PersistSeq persisted;
  std::vector<node::RowsPersisted> rows_persisted;
  /// Bytes that the disk has left.
  std::optional<std::uint64_t> room;
  /// Nothing is written any more, and this is why.
  std::optional<Failure> failure;
  std::vector<node::RowsRead> rows_read;
  std::vector<node::ValuesRead> values_read;
  /// A flush that was asked for is over.
  bool is_flushed = false;
};

class Inbox {
 public:
  /// `wake` makes the loop turn; it is called without the lock, from the thread that put something in.
  explicit Inbox(std::function<void()> wake) : wake_(std::move(wake)) {}

  /// False if the inbox is closed; then `submission` is untouched.
  [[nodiscard]] bool add(Submission& submission) {
    return put([&] { content_.submissions.push_back(std::move(submission)); });
  }
  /// False if the inbox is closed; then `question` is untouched.
  [[nodiscard]] bool add(std::function<void(NodeStatus)>& question) {
    return put([&] { content_.status_questions.push_back(std::move(question)); });
  }
  /// False if the inbox is closed; then `order` is untouched.
  [[nodiscard]] bool add(OrderGiven& order) {
    return put([&] { content_.orders.push_back(std::move(order)); });
  }
  /// Without effect once the inbox is closed.
  void add(PersistSeq persisted) {
    put([&] { content_.persisted = persisted; });
  }
  /// Without effect once the inbox is closed.
  void add(node::RowsPersisted persisted) {
    put([&] { content_.rows_persisted.push_back(persisted); });
  }

  /// Without effect once the inbox is closed.
  void add_room(std::uint64_t bytes) {
    put([&] { content_.room = bytes; });
  }
  /// False if the inbox is closed; then `failure` is untouched.
  [[nodiscard]] bool add(Failure& failure) {
    return put([&] {
      if (!content_.failure) content_.failure = std::move(failure);
    });
  }
  /// Without effect once the inbox is closed.
  void add(node::RowsRead read) {
    put([&] { content_.rows_read.push_back(std::move(read)); });
  }
  /// Without effect once the inbox is closed.
  void add(node::ValuesRead read) {
    put([&] { content_.values_read.push_back(std::move(read)); });
  }
  /// Without effect once the inbox is closed.
  void add_flush() {
    put([&] { content_.is_flushed = true; });
  }

  InboxContent take() {
    const std::lock_guard lock(mutex_);
    is_awake_ = false;
    return std::exchange(content_, {});
  }

  /// The last take.
  InboxContent close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    return std::exchange(content_, {});
  }

 private:
  template <class Put>
  bool put(const Put& put_in) {
    bool is_first = false;
    {
      const std::lock_guard lock(mutex_);
      if (is_closed_) return false;
      put_in();
      is_first = !std::exchange(is_awake_, true);
    }
    if (is_first) wake_();
    return true;
  }

  std::mutex mutex_;
  InboxContent content_;
  bool is_awake_ = false;
  bool is_closed_ = false;
  std::function<void()> wake_;
};

}  // namespace pawl::real
