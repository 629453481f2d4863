// Money moves between accounts: every read of all of them has the same total, and none is overdrawn.

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checker/workloads/steps.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

__extension__ using Wide = __int128;

/// Accounts by name, or by place where balances are a list.
struct Balances {
  std::vector<std::pair<Value, Value>> accounts;

  explicit Balances(const Value& read) {
    if (read.map()) accounts = *read.map();
    if (!read.list()) return;
    for (const Value& balance : *read.list())
      accounts.emplace_back(Value::of(static_cast<std::int64_t>(accounts.size())), balance);
  }
};

bool has_accounts(const Value& read) {
  return (read.map() && !read.map()->empty()) || (read.list() && read.list()->size() > 0);
}

bool is_of_balances(const Value& read) {
  const auto is_balance = [](const Value& value) { return value.is_nil() || value.integer(); };
  if (read.map()) {
    return std::ranges::all_of(*read.map(), [&](const auto& account) { return is_balance(account.second); });
  }
  return read.list() && std::ranges::all_of(*read.list(), is_balance);
}

struct OrderOfValues {
  bool operator()(const Value& a, const Value& b) const { return order_of(a, b) < 0; }
};
using Accounts = std::set<Value, OrderOfValues>;

Accounts named_by_transfers(const WorkloadQuestion& question) {
  Accounts accounts;
  for (const std::uint32_t index : question.members) {
    const Operation& op = question[index];
    if (op.f != f::Transfer || !op.argument.map()) continue;
    for (const auto& [field, value] : *op.argument.map()) {
      const std::string name = to_edn(field);
      if (name == ":from" || name == ":to" || name == "\"from\"" || name == "\"to\"")
        accounts.insert(plain_key(value));
    }
  }
  return accounts;
}

class Bank {
 public:
  explicit Bank(const WorkloadQuestion& question)
      : question_(question), accounts_(named_by_transfers(question)), total_(question.total) {}

  WorkloadAnswer judge() {
    std::vector<std::uint32_t> empty_reads;  // checked last, so that they do not define the total
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      if (op.f != f::Read || op.outcome != Outcome::Ok) continue;
      has_accounts(op.result) ? look_at(index, op.result) : empty_reads.push_back(index);
    }
    const bool was_read = reads_.count > 0;
    for (const std::uint32_t index : empty_reads) look_at(index, question_[index].result);
    WorkloadAnswer answer{.tallies = {wrong_total_, negative_, nil_, unexpected_, reads_}};
    if (reads_.count == 1 && !question_.total) answer.open = "a single read can only be checked with --total";
    if (!was_read) answer.open = "the accounts were never read";
    if (!question_.total && total_) {
      answer.remarks.push_back(fmt::format(
          "assuming that the total of the first read, {}, is correct: use --total to set it", *total_));
    }
    return answer;
  }

 private:
  void look_at(std::uint32_t index, const Value& read) {
    const Balances balances(read);
    const bool is_first = reads_.count == 0;
    ++reads_.count;
    Wide total = 0;
    const Value* missing = nullptr;
    const Value* overdrawn = nullptr;
    for (const auto& [account, balance] : balances.accounts) {
      if (is_first) accounts_.insert(plain_key(account));
      if (!accounts_.contains(plain_key(account))) {
        unexpected_.note(account, {index}, [&] {
          return fmt::format("a read returned account {}, which is in neither the first read nor a transfer",
                             to_edn(account));
        });
        return;
      }
      if (balance.is_nil()) missing = &account;
      if (balance.is_nil()) continue;
      total += *balance.integer();
      if (*balance.integer() < 0) overdrawn = &account;
    }
    if (missing) {
      nil_.note(*missing, {index},
                [&] { return fmt::format("account {} was read without a balance", to_edn(*missing)); });
      return;
    }
    const auto sum = static_cast<std::int64_t>(total);
    if (!total_) total_ = sum;
    if (total != *total_) {
      wrong_total_.note(Value::of(sum), {index}, [&] {
        return fmt::format("the balances of a read sum to {}, expected {}", sum, *total_);
      });
    } else if (overdrawn) {
      negative_.note(*overdrawn, {index},
                     [&] { return fmt::format("account {} is overdrawn", to_edn(*overdrawn)); });
    }
  }

  const WorkloadQuestion& question_;
  Accounts accounts_;
  std::optional<std::int64_t> total_;
  Tally wrong_total_{.word = "wrong-total", .weight = Weight::Wrong};
  Tally negative_{.word = "negative-value", .weight = Weight::Wrong};
  Tally nil_{.word = "nil-balance", .weight = Weight::Wrong};
  Tally unexpected_{.word = "unexpected-key", .weight = Weight::Wrong};
  Tally reads_{.word = "read"};
};

std::string misfit_of_bank(const History&, const Operation& op) {
  if (op.f != f::Transfer && op.f != f::Read)
    return "bank supports only read, and transfer with {:from a, :to b, :amount n}";
  if (op.f == f::Read && op.outcome == Outcome::Ok && !op.result.is_nil() && !is_of_balances(op.result))
    return "a bank read must return the 64-bit integer balances of all accounts, such as {0 10, 1 90}";
  return {};
}

}  // namespace

Workload bank() { return judged_by<Bank>("bank", misfit_of_bank); }

}  // namespace pawl::checker
