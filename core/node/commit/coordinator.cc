#include "core/node/commit/coordinator.h"

#include "core/machine/store/ephemeral.h"

namespace pawl::node {
namespace {

/// After that, recovery takes over.
constexpr int kDeliveryAttempts = 4;

}  // namespace

bool Coordinator::is_historical(const Ask& content) {
  const auto* operation = std::get_if<machine::StoreOperation>(std::get_if<machine::Query>(&content));
  return operation != nullptr && store::read_timestamp(*operation) != 0;
}

void Coordinator::begin(FromClient input, const Options& options) {
  auto valid = std::visit([&](const auto& it) { return machine::validate(it, options.request_limits); },
                          input.content);
  if (const auto* write = std::get_if<machine::Request>(&input.content); valid && write != nullptr)
    valid = store::validate_ephemeral_scope(*write, options.groups);
  if (!valid) {
    output_.replies.emplace_back(input.client, std::unexpected(std::move(valid.error())), kNobody);
    return;
  }
  const std::uint64_t id = ++last_id_;
  const auto start = [&](auto work) {
    TaskOutput out;
    work.start(out);
    tasks_.emplace(id, Task{input.client, input.deadline, std::move(work)});
    perform(id, std::move(out));
  };
  if (auto* request = std::get_if<machine::Request>(&input.content))
    return start(TransactionDriver(std::move(*request), options, id));
  start(SnapshotRead(std::get<machine::StoreOperation>(std::get<machine::Query>(input.content)),
                     options.groups));
}

ClientRef Coordinator::send(GroupId group, Ask content) {
  const ClientRef client{++last_id_ << 24U | kOwnBits};
  output_.requests.emplace_back(group, FromClient{client, std::move(content), WhenNotLeader::Forward});
  return client;
}

void Coordinator::perform(std::uint64_t task, TaskOutput out) {
  for (Delivery& delivery : out.deliveries) deliver(std::move(delivery));
  for (auto& [group, content] : out.requests) requests_[send(group, std::move(content))] = {task, group};
  if (!out.response) return;
  const auto ended = tasks_.extract(task);
  if (std::holds_alternative<TransactionDriver>(ended.mapped().work))
    ++(out.response->has_value() ? counts_.committed : counts_.failed);
  output_.replies.emplace_back(ended.mapped().client, *std::move(out.response), kNobody);
}

void Coordinator::on_reply(ClientReply reply, Instant now) {
  if (auto delivery = deliveries_.extract(reply.client))
    return on_delivered(std::move(delivery.mapped()), reply.outcome);
  const auto request = requests_.extract(reply.client);
  if (!request) return;
  const auto [id, group] = request.mapped();
  Task& task = tasks_.at(id);
  if (auto* driver = std::get_if<TransactionDriver>(&task.work); driver != nullptr && now >= task.deadline)
    driver->on_deadline();
  TaskOutput out;
  std::visit([&](auto& work) { work.on_outcome(group, std::move(reply.outcome), out); }, task.work);
  perform(id, std::move(out));
}

void Coordinator::deliver(Delivery delivery) {
  const ClientRef client = send(delivery.group, commit::request(delivery.group, delivery.message));
  deliveries_.emplace(client, std::move(delivery));
}

void Coordinator::on_delivered(Delivery delivery, const machine::Outcome& outcome) {
  if (!outcome) {
    if (++delivery.attempts < kDeliveryAttempts) retries_.push_back(std::move(delivery));
    return;
  }
  if (const auto* resolved = commit::reply_as<commit::Finish>(*outcome))
    return deliver({{resolved->group}, {*resolved}, delivery.group});
  // The decision must outlive the hold: without it, recovery would abort.
  const auto* finish = std::get_if<commit::Finish>(&delivery.message.value);
  if (finish != nullptr && finish->timestamp != 0)
    finished_[delivery.home].holds.push_back({finish->group, finish->number});
}

void Coordinator::observe(GroupId group, bool leads, const commit::Ledger& ledger) {
  if (leads && (ledger.has_holds() || !ledger.decisions().empty()))
    recoveries_.try_emplace(group);
  else
    recoveries_.erase(group);
}

void Coordinator::tick(const std::function<const commit::Ledger&(GroupId)>& ledger_of,
                       const Liveness& liveness, const Options& options, Instant now) {
  for (Delivery& delivery : std::exchange(retries_, {})) deliver(std::move(delivery));
  for (auto& [home, forget] : std::exchange(finished_, {})) deliver({home, {std::move(forget)}});
  for (auto& [group, recovery] : recoveries_) {
    for (Delivery& delivery : recovery.inspect({group, ledger_of(group), liveness, options, now})) {
      ++counts_.recoveries;
      if (delivery.group.value < options.groups) deliver(std::move(delivery));
    }
  }
}

}  // namespace pawl::node
