#include "real/host/request_summary.h"

#include <algorithm>
#include <array>
#include <variant>

#include "core/machine/store/operations.h"

namespace pawl::real {
namespace {

/// In the order of store::Step.
constexpr auto kStoreOperationNames =
    std::to_array<std::string_view>({"get",           "exists",       "set",
                                     "delete",        "extend",       "increment",
                                     "append",        "scan",         "delete-range",
                                     "get-space",     "compact",      "read-events",
                                     "receipt",       "delete-space", "delete-counter",
                                     "import",        "get",          "stream create",
                                     "stream delete", "stream list",  "stream describe",
                                     "stream append", "stream read",  "stream commit",
                                     "stream trim",   "range list",   "range split",
                                     "range merge",   "range move"});
static_assert(kStoreOperationNames.size() == std::variant_size_v<decltype(store::Step::value)>);

constexpr std::uint64_t kLargeCount = 256;

/// The etcd port begins a transaction with a step on no key, to learn the revision.
bool is_placeholder(std::string_view name) { return name.empty() || name == std::string_view("\0", 1); }

template <class Request>
RequestSummary summarize_store_request(const Request& request) {
  RequestSummary summary{};
  if constexpr (requires { request.stream; }) {
    summary.name = request.stream;
  } else if constexpr (store::StreamRequest<Request>) {
    summary.name = request.prefix;
  } else {
    const store::Selection names = store::selection_of(request);
    summary.space = names.space;
    summary.name = !names.key.empty() ? names.key : !names.prefix.empty() ? names.prefix : names.start;
  }
  if constexpr (requires { request.wait; }) summary.waits = request.wait;
  if constexpr (requires { request.wait_ms; }) summary.waits = request.wait_ms != 0;
  return summary;
}

struct Summarizer {
  RequestSummary operator()(const machine::SequenceCreate& it) const {
    return {"create-sequence", "", it.name};
  }
  RequestSummary operator()(const machine::SequenceReserve& it) const {
    return {"reserve-sequence", "", it.name};
  }
  RequestSummary operator()(const machine::SequenceDelete& it) const {
    return {"delete-sequence", "", it.name};
  }
  RequestSummary operator()(const machine::SequenceAlter& it) const {
    return {"alter-sequence", "", it.name};
  }
  RequestSummary operator()(const machine::SequenceGet& it) const { return {"get-sequence", "", it.name}; }
  RequestSummary operator()(const machine::SequenceList& it) const {
    return {"list-sequences", "", it.prefix};
  }
  RequestSummary operator()(const machine::LockAcquire& it) const { return {"lock", "", it.name}; }
  RequestSummary operator()(const machine::LockRenew& it) const { return {"extend-lock", "", it.name}; }
  RequestSummary operator()(const machine::LockRelease& it) const { return {"unlock", "", it.name}; }
  RequestSummary operator()(const machine::LockGet& it) const { return {"get-lock", "", it.name}; }
  RequestSummary operator()(const machine::LockAwait& it) const { return {"watch-lock", "", it.name, true}; }
  RequestSummary operator()(const machine::LockList& it) const { return {"list-locks", "", it.prefix}; }
  /// Clients cause no other commit operation.
  RequestSummary operator()(const machine::CommitOperation& /*pin*/) const { return {"turn"}; }

  RequestSummary operator()(const machine::StoreOperation& it) const {
    RequestSummary summary =
        std::visit([](const auto& request) { return summarize_store_request(request); }, it.step->value);
    summary.operation = kStoreOperationNames[it.step->value.index()];
    return summary;
  }

  RequestSummary operator()(const machine::Transaction& it) const {
    RequestSummary named = first_named(it);
    named.operation = "transact";
    named.waits = false;
    named.is_large = it.steps.size() + steps_of(it, machine::Branch::Else).size() >= kLargeCount;
    return named;
  }

  /// A receipt's key may be one that the node has chosen, so it counts only if there is nothing else.
  RequestSummary first_named(const machine::Transaction& it) const {
    for (const machine::Branch branch : machine::kBranches)
      for (const machine::Step& step : steps_of(it, branch)) {
        const RequestSummary summary = std::visit(*this, step);
        if (!is_placeholder(summary.name) && store::request_as<store::Receipt>(step) == nullptr)
          return summary;
      }
    for (const machine::Condition& condition : it.conditions)
      if (const auto* keys = std::get_if<machine::StoreCondition>(&condition))
        if (const RequestSummary summary = summarize_store_request(*keys->compare);
            !is_placeholder(summary.name))
          return summary;
    return it.steps.empty() ? RequestSummary{} : std::visit(*this, it.steps.front());
  }
};

}  // namespace

RequestSummary summarize(const node::Ask& ask) {
  if (const auto* request = std::get_if<machine::Request>(&ask))
    return std::visit(Summarizer{}, request->operation);
  return std::visit(Summarizer{}, std::get<machine::Query>(ask));
}

bool has_deleted_many(const machine::Answer& answer) {
  const auto is_many = [](const auto& result) {
    const auto* reply = store::reply_as<store::DeleteRangeReply>(result);
    return reply != nullptr && reply->deleted >= kLargeCount;
  };
  const auto* done = std::get_if<machine::Transacted>(&answer);
  return done == nullptr ? is_many(answer) : std::ranges::any_of(done->answers, is_many);
}

}  // namespace pawl::real
