#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "checker/transactions/one_key.h"
#include "checker/transactions/verify.h"

namespace pawl::checker {
namespace {

using Mask = std::uint64_t;
constexpr std::size_t kFewMax = 48;
constexpr std::size_t kKeysMax = 64;
constexpr std::size_t kSituationsMax = std::size_t{1} << 18;

// What a read asks for among the few: of a register who wrote it last, of a list all who wrote it.
struct Wanted {
  std::size_t key = 0;
  bool is_list = false;
  Mask writers = 0;
};

class Trial {
 public:
  Trial(const TransactionLog& log, std::span<const TxnId> few, Level level)
      : log_(log),
        few_(few),
        level_(level),
        wanted_(few.size()),
        before_(few.size(), 0),
        written_(few.size(), 0) {
    std::map<std::uint32_t, std::vector<std::size_t>> touched;
    for (std::size_t i = 0; i < few.size(); ++i) {
      for (const Step& step : log.steps_of(few[i])) touched[step.key].push_back(i);
    }
    for (auto& [number, members] : touched) {
      members.erase(std::ranges::unique(members).begin(), members.end());
      if (members.size() < 2 || writers_.size() == kKeysMax) continue;  // less to go by is never wrong
      const OneKey key(log, number);
      if (key.is_unique()) add_key(key, number, members);
    }
  }

  // Whether an order was found, or there may be one.
  bool finds_order() { return go({.begun = 0, .ended = 0, .last = std::vector<Mask>(writers_.size(), 0)}); }

 private:
  // Transactions that began and ended, and by key the last writer.
  struct Situation {
    Mask begun;
    Mask ended;
    std::vector<Mask> last;
    auto operator<=>(const Situation&) const = default;
  };

  void add_key(const OneKey& key, std::uint32_t number, std::span<const std::size_t> members) {
    Mask writers = 0;
    for (const std::size_t i : members) {
      const bool writes = std::ranges::any_of(
          log_.steps_of(few_[i]), [&](const Step& step) { return step.key == number && is_write(step); });
      if (writes) writers |= Mask{1} << i;
    }
    for (const std::size_t i : members) {
      if ((writers >> i & 1U) != 0) written_[i] |= Mask{1} << writers_.size();
      // A list shows what was there before the reader's own elements.
      for (const Step* read : key.is_list() ? key.all_reads(few_[i]) : key.reads(few_[i], true)) {
        want(key, *read, i, writers & ~(Mask{1} << i));
        if (read->kind == StepKind::ReadList) line_up(key, *read);
      }
    }
    writers_.push_back(writers);
  }
  void want(const OneKey& key, const Step& read, std::size_t reader, Mask writers) {
    Wanted wanted{.key = writers_.size(), .is_list = key.is_list()};
    for (std::size_t i = 0; i < few_.size(); ++i) {
      const bool is_seen = std::ranges::any_of(log_.steps_of(few_[i]), [&](const Step& step) {
        if (!key.has_written(few_[i], step.value) || !is_write(step)) return false;
        return read.kind == StepKind::ReadList ? key.place_in(read, step.value).has_value()
                                               : step.value == read.value;
      });
      if (is_seen && (writers >> i & 1U) != 0) wanted.writers |= Mask{1} << i;
    }
    // What somebody else wrote was there in between.
    const bool is_of_others = !wanted.is_list && wanted.writers == 0 && key.seen(read) != kNoValue;
    if (!is_of_others) wanted_[reader].push_back(wanted);
  }

  // Who appended to a list did so in its order.
  void line_up(const OneKey& key, const Step& read) {
    Mask earlier = 0;
    for (const std::uint32_t element : log_.list(read)) {
      const auto writer =
          std::ranges::find_if(few_, [&](TxnId txn) { return key.has_written(txn, element); });
      if (writer == few_.end()) continue;
      const auto i = static_cast<std::size_t>(writer - few_.begin());
      before_[i] |= earlier & ~(Mask{1} << i);
      earlier |= Mask{1} << i;
    }
  }

  bool must_wait(std::size_t i, Mask ended) const {
    if ((before_[i] & ~ended) != 0) return true;
    const Transaction& next = log_.all[few_[i]];
    for (std::size_t j = 0; j < few_.size(); ++j) {
      const Transaction& other = log_.all[few_[j]];
      if ((ended >> j & 1U) != 0 || other.ret >= next.call) continue;
      if (implies(level_, Level::StrongSnapshotIsolation)) return true;
      if (implies(level_, Level::SessionSnapshotIsolation) && other.process == next.process) return true;
    }
    return false;
  }
  bool reads_right(std::size_t i, const Situation& now) const {
    return std::ranges::all_of(wanted_[i], [&](const Wanted& wanted) {
      return wanted.writers == (wanted.is_list ? now.ended & writers_[wanted.key] : now.last[wanted.key]);
    });
  }

  bool go(const Situation& now) {
    if (now.ended == (Mask{1} << few_.size()) - 1) return true;
    if (seen_.size() >= kSituationsMax) return true;
    if (!seen_.insert(now).second) return false;
    for (std::size_t i = 0; i < few_.size(); ++i) {
      const Mask self = Mask{1} << i;
      if ((now.ended & self) != 0) continue;
      Situation next = now;
      if ((now.begun & self) == 0) {
        if (must_wait(i, now.ended) || !reads_right(i, now)) continue;
        next.begun |= self;
        if (!implies(level_, Level::Serializable)) {
          if (go(next)) return true;
          continue;
        }
      }
      if (is_beside_a_writer(i, next)) continue;
      next.ended |= self;
      for (std::size_t key = 0; key < writers_.size(); ++key) {
        if ((writers_[key] & self) != 0) next.last[key] = self;
      }
      if (go(next)) return true;
    }
    return false;
  }
  // Of two that write one key the one ends before the other begins.
  bool is_beside_a_writer(std::size_t i, const Situation& now) const {
    for (std::size_t j = 0; j < few_.size(); ++j) {
      const bool is_running = ((now.begun & ~now.ended) >> j & 1U) != 0;
      if (j != i && is_running && (written_[i] & written_[j]) != 0) return true;
    }
    return false;
  }

  const TransactionLog& log_;
  std::span<const TxnId> few_;
  Level level_;
  std::vector<std::vector<Wanted>> wanted_;  // by transaction
  std::vector<Mask> before_;                 // by transaction, others that ended first
  std::vector<Mask> written_;                // by transaction, its keys
  std::vector<Mask> writers_;                // by key
  std::set<Situation> seen_;
};

}  // namespace

std::expected<void, std::string> verify_no_order(const TransactionLog& log, std::span<const TxnId> few,
                                                 Level level) {
  if (few.empty() || few.size() > kFewMax || !implies(level, Level::SnapshotIsolation))
    return std::unexpected("too many transactions to try every order");
  const bool all_count = std::ranges::all_of(few, [&](TxnId txn) { return took_effect(log, txn); });
  if (!all_count) return std::unexpected("a transaction need not have taken effect");
  if (Trial(log, few, level).finds_order()) return std::unexpected("the transactions may have a valid order");
  return {};
}

}  // namespace pawl::checker
