#include "checker/transactions/write_order.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>
#include <utility>

#include "checker/transactions/open_writes.h"
#include "checker/transactions/reachability.h"
#include "checker/transactions/timetable.h"

namespace pawl::checker {
namespace {

using Point = Timetable::Point;
using Time = Timetable::Time;

// A transaction is one point in a serial order; with snapshots its begin is another.
struct Points {
  bool has_begins = false;
  Point begin(Member member) const { return has_begins ? 2 * member : member; }
  Point end(Member member) const { return has_begins ? 2 * member + 1 : member; }
  Member member(Point point) const { return has_begins ? point / 2 : point; }
};

class Orderer {
 public:
  Orderer(const TransactionLog& log, const Versions& versions, std::span<const TxnId> members, Level level,
          const WriteOrderLimits& limits)
      : log_(log),
        relation_(relation_of(level)),
        limits_(limits),
        open_(open_writes(log, versions, members, relation_.has_time)),
        points_{.has_begins = !relation_.forbids_adjacent} {}

  WriteOrder run() {
    const Timetable table = timetable();
    if (!table.is_possible) return impossible(points_.member(table.wrong));
    const std::vector<Reachability::Beside> beside = number_points(table);
    if (Reachability::words_needed(beside) > limits_.words_max) return {};
    Reachability reach(beside);
    for (auto& [from, to] : edges_) {
      from = numbers_[from];
      to = numbers_[to];
    }
    std::ranges::sort(edges_);
    reach.load(edges_);
    edges_ = {};
    reach_ = &reach;
    sort_writes(beside);
    return decide();
  }

 private:
  // A decision that can be taken back.
  struct Choice {
    std::size_t mark;
    std::size_t cursor;
    std::uint32_t first;
    std::uint32_t second;
  };

  WriteOrder impossible(Member near) const {
    return {.answer = WriteOrder::Answer::Impossible, .order = {}, .near = open_.members[near]};
  }
  const Transaction& transaction(Member member) const { return log_.all[open_.members[member]]; }

  Timetable timetable() {
    const auto count = static_cast<Member>(open_.members.size());
    for (const auto& [from, to] : open_.seen) edges_.emplace_back(points_.end(from), points_.begin(to));
    for (const auto& [from, to] : open_.after) edges_.emplace_back(points_.end(from), points_.begin(to));
    for (const auto& [from, to] : open_.anti) edges_.emplace_back(points_.begin(from), points_.end(to));
    if (points_.has_begins) {
      for (Member member = 0; member < count; ++member)
        edges_.emplace_back(points_.begin(member), points_.end(member));
    }
    if (relation_.has_process && !relation_.has_time) add_processes();
    std::ranges::sort(edges_);
    edges_.erase(std::ranges::unique(edges_).begin(), edges_.end());
    const std::size_t point_count = points_.has_begins ? 2 * std::size_t{count} : count;
    const bool has_time = relation_.has_time || limits_.stray_max;
    const EventNumber stray = relation_.has_time ? 0 : limits_.stray_max.value_or(0);
    std::vector<Time> earliest(point_count, 0);
    std::vector<Time> latest(point_count, kNever);
    std::vector<Time> wishes(point_count, 0);
    for (Member member = 0; member < count; ++member) {
      const Transaction& txn = transaction(member);
      const Time likely_end = txn.ret == kNever ? txn.call + kLate : txn.ret;
      wishes[points_.end(member)] = likely_end;
      if (points_.has_begins) wishes[points_.begin(member)] = txn.call;
      if (!has_time) continue;
      for (const Point point : {points_.begin(member), points_.end(member)}) {
        earliest[point] = txn.call - std::min(txn.call, stray);
        latest[point] = txn.ret == kNever ? kNever : Time{txn.ret} + stray;
      }
    }
    return timetable_of(std::move(earliest), std::move(latest), edges_, wishes, has_time);
  }

  void add_processes() {
    std::unordered_map<std::int64_t, Member> last;
    for (Member member = 0; member < open_.members.size(); ++member) {
      const auto [found, is_new] = last.try_emplace(transaction(member).process, member);
      if (is_new) continue;
      if (transaction(found->second).ret < transaction(member).call)
        edges_.emplace_back(points_.end(found->second), points_.begin(member));
      found->second = member;
    }
  }

  // Points are numbered in the order of the table. Those that time keeps apart from one are the first and the
  // last so many.
  std::vector<Reachability::Beside> number_points(const Timetable& table) {
    const auto count = static_cast<Point>(table.order.size());
    numbers_.resize(count);
    std::vector<Time> earliest(count);
    std::vector<Time> latest_so_far(count);
    for (Point number = 0; number < count; ++number) {
      const Point point = table.order[number];
      numbers_[point] = number;
      earliest[number] = table.earliest[point];
      latest_so_far[number] = std::max(table.latest[point], number > 0 ? latest_so_far[number - 1] : 0);
    }
    std::vector<Reachability::Beside> beside(count);
    for (Point number = 0; number < count; ++number) {
      const Point point = table.order[number];
      const auto begin = std::ranges::lower_bound(latest_so_far, table.earliest[point]);
      const auto end = std::ranges::upper_bound(earliest, table.latest[point]);
      beside[number] = {.begin = static_cast<Point>(begin - latest_so_far.begin()),
                        .end = static_cast<Point>(end - earliest.begin())};
    }
    return beside;
  }

  Point begin_of(Member member) const { return numbers_[points_.begin(member)]; }
  Point end_of(Member member) const { return numbers_[points_.end(member)]; }

  // The writes of each key by their points, and for each the first and the last ones that it may have to be
  // compared with.
  void sort_writes(std::span<const Reachability::Beside> beside) {
    near_.resize(open_.writes.size());
    by_member_begin_.assign(open_.members.size() + 1, 0);
    for (const OpenWrites::Key& key : open_.keys) {
      const auto all = std::span(open_.writes).subspan(key.write_begin, key.write_end - key.write_begin);
      std::ranges::sort(all, {}, [&](const OpenWrites::Write& write) { return begin_of(write.writer); });
      std::vector<Point> limits;  // the latest point that an earlier write or its readers are open to
      for (std::uint32_t i = 0; i < all.size(); ++i) {
        Point limit = beside[end_of(all[i].writer)].end;
        for (const Member reader : open_.readers_of(all[i]))
          limit = std::max(limit, beside[begin_of(reader)].end);
        const auto last = std::ranges::lower_bound(
            all, limit, {}, [&](const OpenWrites::Write& write) { return begin_of(write.writer); });
        const auto first = std::ranges::upper_bound(limits, begin_of(all[i].writer));
        near_[key.write_begin + i] = {key.write_begin + static_cast<std::uint32_t>(first - limits.begin()),
                                      key.write_begin + static_cast<std::uint32_t>(last - all.begin())};
        limits.push_back(std::max(limit, limits.empty() ? 0 : limits.back()));
        ++by_member_begin_[all[i].writer + 1];
      }
    }
    std::partial_sum(by_member_begin_.begin(), by_member_begin_.end(), by_member_begin_.begin());
    by_member_.resize(open_.writes.size());
    std::vector<std::uint32_t> at(by_member_begin_.begin(), by_member_begin_.end() - 1);
    for (std::uint32_t write = 0; write < open_.writes.size(); ++write)
      by_member_[at[open_.writes[write].writer]++] = write;
    by_time_.resize(open_.writes.size());
    std::iota(by_time_.begin(), by_time_.end(), 0U);
    std::ranges::sort(by_time_, {}, [&](std::uint32_t write) { return end_of(open_.writes[write].writer); });
  }

  // Whether the one value can have been written over by the other, sooner or later.
  bool may_precede(const OpenWrites::Write& first, const OpenWrites::Write& second) const {
    if (reach_->has(begin_of(second.writer), end_of(first.writer))) return false;
    return std::ranges::none_of(open_.readers_of(first), [&](Member reader) {
      return reader != second.writer && reach_->has(end_of(second.writer), begin_of(reader));
    });
  }
  bool put_first(const OpenWrites::Write& first, const OpenWrites::Write& second) {
    if (!reach_->add(end_of(first.writer), begin_of(second.writer))) return false;
    return std::ranges::all_of(open_.readers_of(first), [&](Member reader) {
      return reader == second.writer || reach_->add(begin_of(reader), end_of(second.writer));
    });
  }
  // In a serial order nobody sees which of two values came first that nobody read.
  bool matters(const OpenWrites::Write& a, const OpenWrites::Write& b) const {
    return points_.has_begins || a.reader_begin < a.reader_end || b.reader_begin < b.reader_end;
  }

  bool compare(std::uint32_t a, std::uint32_t b) {
    const OpenWrites::Write& first = open_.writes[a];
    const OpenWrites::Write& second = open_.writes[b];
    if (a == b || !matters(first, second)) return true;
    const bool is_forward = may_precede(first, second);
    const bool is_backward = may_precede(second, first);
    if (is_forward && is_backward) return true;
    if (is_forward) return put_first(first, second);
    return is_backward && put_first(second, first);
  }

  // Infers until nothing follows. False: there is a contradiction.
  bool infer() {
    while (!reach_->changed().empty()) {
      changed_.clear();
      for (const Point number : reach_->changed()) changed_.push_back(member_of_[number]);
      reach_->forget_changed();
      std::ranges::sort(changed_);
      changed_.erase(std::ranges::unique(changed_).begin(), changed_.end());
      for (const Member member : changed_) {
        if (!infer_from(member)) return false;
      }
    }
    return true;
  }
  bool infer_from(Member member) {
    for (std::uint32_t i = by_member_begin_[member]; i < by_member_begin_[member + 1]; ++i) {
      const std::uint32_t write = by_member_[i];
      for (std::uint32_t other = near_[write].first; other < near_[write].second; ++other) {
        ++comparisons_;
        if (compare(write, other)) continue;
        wrong_ = member;
        return false;
      }
    }
    return true;
  }

  // The next two writes of which either may be the first. False: all is decided.
  bool find_open(std::size_t& cursor, Choice& choice) const {
    for (; cursor < by_time_.size(); ++cursor) {
      const std::uint32_t write = by_time_[cursor];
      const Member writer = open_.writes[write].writer;
      for (std::uint32_t other = near_[write].first; other < near_[write].second; ++other) {
        const Member second = open_.writes[other].writer;
        if (other == write || !matters(open_.writes[write], open_.writes[other])) continue;
        if (reach_->has(end_of(writer), begin_of(second)) || reach_->has(end_of(second), begin_of(writer)))
          continue;
        choice.first = write;
        choice.second = other;
        if (end_of(second) < end_of(writer)) std::swap(choice.first, choice.second);
        return true;
      }
    }
    return false;
  }

  bool choose(std::uint32_t first, std::uint32_t second) {
    wrong_ = open_.writes[first].writer;
    return put_first(open_.writes[first], open_.writes[second]) && infer();
  }

  WriteOrder decide() {
    member_of_.resize(numbers_.size());
    for (Point point = 0; point < numbers_.size(); ++point)
      member_of_[numbers_[point]] = points_.member(point);
    for (Member member = 0; member < open_.members.size(); ++member) {
      if (!infer_from(member)) return impossible(wrong_);
    }
    if (!infer()) return impossible(wrong_);
    std::vector<Choice> choices;
    std::size_t cursor = 0;
    for (Choice next{}; find_open(cursor, next);) {
      next.mark = reach_->mark();
      next.cursor = cursor;
      choices.push_back(next);
      bool is_right = choose(next.first, next.second);
      while (!is_right) {
        if (choices.empty()) return impossible(wrong_);
        const Choice last = choices.back();
        choices.pop_back();
        reach_->undo(last.mark);
        reach_->forget_changed();
        cursor = last.cursor;
        is_right = choose(last.second, last.first);
      }
      if (reach_->work() + comparisons_ > limits_.work_max) return {};
      if (limits_.is_over && limits_.is_over()) return {};
    }
    return found();
  }

  // What comes after something leads to fewer points than that.
  WriteOrder found() const {
    std::vector<std::pair<std::uint64_t, Point>> all;
    for (Point point = 0; point < numbers_.size(); ++point)
      all.emplace_back(~reach_->count_after(numbers_[point]), point);
    std::ranges::sort(all, {},
                      [&](const auto& each) { return std::pair(each.first, numbers_[each.second]); });
    WriteOrder result{.answer = WriteOrder::Answer::Found, .order = {}, .near = 0};
    for (const auto& [count, point] : all) {
      const Member member = points_.member(point);
      result.order.push_back(
          {.txn = open_.members[member], .is_begin = points_.has_begins && point == points_.begin(member)});
    }
    return result;
  }

  static constexpr Time kLate = 64;  // a few operations are in flight while one is

  const TransactionLog& log_;
  Relation relation_;
  WriteOrderLimits limits_;
  OpenWrites open_;
  Points points_;
  std::vector<std::pair<Point, Point>> edges_;
  std::vector<Point> numbers_;     ///< by point
  std::vector<Member> member_of_;  ///< by number
  Reachability* reach_ = nullptr;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> near_;  ///< by write
  std::vector<std::uint32_t> by_member_begin_;
  std::vector<std::uint32_t> by_member_;  ///< writes
  std::vector<std::uint32_t> by_time_;    ///< writes
  std::vector<Member> changed_;
  std::uint64_t comparisons_ = 0;
  Member wrong_ = 0;
};

}  // namespace

WriteOrder order_writes(const TransactionLog& log, const Versions& versions, std::span<const TxnId> members,
                        Level level, const WriteOrderLimits& limits) {
  return Orderer(log, versions, members, level, limits).run();
}

}  // namespace pawl::checker
