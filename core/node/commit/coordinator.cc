#include "core/node/commit/coordinator.h"

#include "core/base/overloaded.h"
#include "core/base/tunable.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/store/ephemeral.h"
#include "core/node/read_limits.h"

namespace pawl::node {
namespace {

/// After that, recovery takes over.
const tunable::Limit kDeliveryAttempts({"limit.delivery-attempts", 4, 1, 2});
/// After a doomed transaction, so many others check their conditions before they take holds.
constexpr int kChecksAfterRefusal = 16;

/// Streams have no history, so only a transaction sees all partitions at one point in time.
bool needs_holds(const machine::Query& query) {
  return store::request_as<store::DescribeStreamRequest>(query) != nullptr;
}

}  // namespace

const tunable::Limit kRangeLookupsMax({"limit.range-lookups", 8, 1, 2});

bool Coordinator::is_historical(const Ask& content) {
  const auto* operation = std::get_if<machine::StoreOperation>(std::get_if<machine::Query>(&content));
  return operation != nullptr && store::read_timestamp(*operation) != 0;
}

void Coordinator::begin(FromClient input, const Options& options) {
  const machine::RequestLimits limits = limits_outside_log(input.content, options.request_limits);
  auto valid = std::visit([&](const auto& it) { return machine::validate(it, limits); }, input.content);
  if (const auto* write = std::get_if<machine::Request>(&input.content); valid && write != nullptr)
    valid = store::validate_ephemeral_scope(*write, options.groups);
  const auto* query = std::get_if<machine::Query>(&input.content);
  if (valid && query != nullptr)
    valid = ranges::validate_groups(std::get<machine::StoreOperation>(*query), options.groups);
  if (!valid) {
    output_.replies.emplace_back(input.client, std::unexpected(std::move(valid.error())), kNobody);
    return;
  }
  const Caller caller{.who = input.client,
                      .deadline = input.deadline,
                      .owner = next_id(),
                      .settings = {.checks_conditions_first = checks_left_ > 0}};
  if (query != nullptr && !needs_holds(*query))
    return start(caller, work_for(*query, options.groups), options);
  machine::Request request = query != nullptr
                                 ? machine::Request{{}, std::get<machine::StoreOperation>(*query)}
                                 : std::get<machine::Request>(std::move(input.content));
  start(caller, TransactionDriver(std::move(request), options, caller.owner, directories_, caller.settings),
        options);
}

Coordinator::Work Coordinator::work_for(const machine::Query& query, std::uint64_t groups) const {
  const auto& operation = std::get<machine::StoreOperation>(query);
  if (!ranges::is_routed(query)) return SnapshotRead(operation, groups, commit::group_of(query, groups));
  if (const auto* list = store::request_as<store::ListRangesRequest>(query))
    return RangeListing(*list, groups);
  return RangeRead(operation, groups, directories_);
}

void Coordinator::start(Caller caller, Work work, const Options& options) {
  const std::uint64_t id = ++last_id_;
  TaskOutput out;
  std::visit([&](auto& it) { it.start(out); }, work);
  tasks_.emplace(id, Task{std::move(caller), std::move(work)});
  perform(id, std::move(out), options);
}

void Coordinator::start_job(GroupId group, const RangeBalancer::Job& job, const Options& options) {
  const auto work_of = Overloaded{
      [&](const commit::RangeTransfer& it) -> Work { return TransactionDriver(it, options, next_id()); },
      [](const RangeListing& it) -> Work { return it; },
      [&](const machine::Request& it) -> Work {
        return SingleRequest{home_of_space(job.space, options.groups), it};
      }};
  start({BalancerJob{group, job.space}}, std::visit(work_of, job.work), options);
}

ClientRef Coordinator::send(GroupId group, Ask content) {
  const ClientRef client{++last_id_ << 24U | kOwnBits};
  output_.requests.emplace_back(group, FromClient{client, std::move(content), WhenNotLeader::Forward});
  return client;
}

void Coordinator::perform(std::uint64_t task, TaskOutput out, const Options& options) {
  for (auto& [space, directory] : out.directories) directories_.put(space, std::move(directory));
  for (Delivery& delivery : out.deliveries) deliver(std::move(delivery));
  for (auto& [group, content] : out.requests) requests_[send(group, std::move(content))] = {task, group};
  if (out.response) conclude(std::move(tasks_.extract(task).mapped()), *std::move(out.response), options);
}

void Coordinator::conclude(Task task, machine::Outcome response, const Options& options) {
  Caller& caller = task.caller;
  if (const auto* job = std::get_if<BalancerJob>(&caller.who)) {
    if (std::holds_alternative<TransactionDriver>(task.work))
      ++(response ? counts_.transfers : counts_.failed_transfers);
    if (const auto found = balancers_.find(job->first); found != balancers_.end())
      found->second.on_finished(job->second, response);
    return;
  }
  if (auto retry = std::exchange(caller.retry, std::nullopt); retry && response)
    return start(caller,
                 TransactionDriver(*std::move(retry), options, caller.owner, directories_, caller.settings),
                 options);
  if (const auto* driver = std::get_if<TransactionDriver>(&task.work)) {
    if (driver->is_doomed())
      checks_left_ = kChecksAfterRefusal;
    else if (driver->may_be_refused() && checks_left_ > 0)
      --checks_left_;
    if (const auto& settings = driver->next_attempt()) {
      caller.settings = *settings;
      caller.owner += kOwnerStride;
      return start(caller,
                   TransactionDriver(driver->request(), options, caller.owner, directories_, caller.settings),
                   options);
    }
    const auto spaces = ranges::spaces_of(driver->request());
    if (ranges::is_moved(response) && !spaces.empty() && !kRangeLookupsMax.is_exceeded_by(++caller.lookups)) {
      caller.retry = driver->request();
      caller.owner += kOwnerStride;
      return start(caller, DirectoryLookup(spaces, options.groups), options);
    }
    ++(response ? counts_.committed : counts_.failed);
    if (const machine::Outcome* unused = driver->unused_result(); unused != nullptr && response)
      return start(
          caller, IncarnationCheck(driver->request().operation, std::move(response), *unused, options.groups),
          options);
  }
  if (ranges::is_moved(response)) response.error().revision = 0;
  output_.replies.emplace_back(std::get<ClientRef>(caller.who), std::move(response), kNobody);
}

void Coordinator::on_reply(ClientReply reply, const Options& options, Instant now) {
  if (auto delivery = deliveries_.extract(reply.client))
    return on_delivered(std::move(delivery.mapped()), reply.outcome);
  const auto request = requests_.extract(reply.client);
  if (!request) return;
  const auto [id, group] = request.mapped();
  Task& task = tasks_.at(id);
  if (auto* driver = std::get_if<TransactionDriver>(&task.work);
      driver != nullptr && now >= task.caller.deadline)
    driver->on_deadline();
  TaskOutput out;
  std::visit([&](auto& work) { work.on_outcome(group, std::move(reply.outcome), out); }, task.work);
  perform(id, std::move(out), options);
}

void Coordinator::deliver(Delivery delivery) {
  const ClientRef client = send(delivery.group, commit::request(delivery.group, delivery.message));
  deliveries_.emplace(client, std::move(delivery));
}

void Coordinator::on_delivered(Delivery delivery, const machine::Outcome& outcome) {
  if (!outcome) {
    if (!kDeliveryAttempts.is_reached_by(++delivery.attempts)) retries_.push_back(std::move(delivery));
    return;
  }
  if (const auto* resolved = commit::reply_as<commit::Finish>(*outcome))
    return deliver({{resolved->group}, {*resolved}, delivery.group});
  // The decision must outlive the hold: without it, recovery would abort.
  const auto* finish = std::get_if<commit::Finish>(&delivery.message.value);
  if (finish != nullptr && finish->timestamp != 0)
    finished_[delivery.home].holds.push_back({finish->group, finish->number});
}

void Coordinator::observe(GroupId group, bool leads, const machine::StateMachine& state) {
  if (leads && state.keys().has_ranged_spaces())
    balancers_.try_emplace(group, group);
  else
    balancers_.erase(group);
  const commit::Ledger& ledger = state.ledger();
  if (leads && (ledger.has_holds() || !ledger.decisions().empty()))
    recoveries_.try_emplace(group);
  else
    recoveries_.erase(group);
}

void Coordinator::tick(const std::function<const machine::StateMachine&(GroupId)>& state_of,
                       const Liveness& liveness, const Options& options, Instant now) {
  for (Delivery& delivery : std::exchange(retries_, {})) deliver(std::move(delivery));
  for (auto& [home, forget] : std::exchange(finished_, {})) deliver({home, {std::move(forget)}});
  for (auto& [group, balancer] : balancers_)
    for (const RangeBalancer::Job& job : balancer.inspect(state_of(group).keys(), options))
      start_job(group, job, options);
  for (auto& [group, recovery] : recoveries_) {
    const machine::StateMachine& state = state_of(group);
    for (Delivery& delivery :
         recovery.inspect({group, state.ledger(), liveness, options, now, state.calendar()})) {
      ++counts_.recoveries;
      if (delivery.group.value < options.groups) deliver(std::move(delivery));
    }
  }
}

}  // namespace pawl::node
