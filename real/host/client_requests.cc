#include "real/host/client_requests.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/member_id.h"

namespace pawl::real {

Error node_has_stopped() { return {ErrorCode::ShuttingDown, "this node has stopped; try another"}; }

void ClientRequests::add_submissions(std::vector<Submission> submissions) {
  if (has_submissions()) {
    std::ranges::move(submissions, std::back_inserter(submissions_));
  } else {
    submissions_ = std::move(submissions);
    next_submission_ = 0;
  }
  while (has_submissions() && !is_full()) {
    Submission& submission = submissions_[next_submission_++];
    const node::ConnectionId pipeline = submission.caller ? submission.caller->pipeline : node::kNoPipeline;
    ask({this, keep(std::move(submission.done)), submission.submitted_at}, std::move(submission.content),
        submission.when_not_leader, submission.deadline, {std::move(submission.caller), pipeline});
  }
}

void ClientRequests::refuse_if(const Check& check, Instant now) {
  std::vector<node::FromClient> admitted;
  // A response can make its recipient ask again.
  while (!asks_.empty()) {
    for (node::FromClient& each : std::exchange(asks_, {})) {
      if (auto refusal = check(each.content))
        respond({each.client, std::unexpected(*std::move(refusal)), kNobody}, now);
      else
        admitted.push_back(std::move(each));
    }
  }
  asks_ = std::move(admitted);
}

void ClientRequests::move_to(std::vector<node::Input>& inputs, bool has_several_groups, Instant now) {
  for (node::FromClient& each : asks_) {
    tracer_.admit(Waiters::slot_of(each.client), now);
    if (has_several_groups && std::holds_alternative<machine::Request>(each.content))
      pacing_.asked(each.client);
    inputs.emplace_back(std::move(each));
  }
  asks_.clear();
}

bool ClientRequests::free_memory() {
  if (waiters_.count() > 0 || has_submissions()) return false;
  asks_.shrink_to_fit();
  std::vector<Submission>().swap(submissions_);
  next_submission_ = 0;
  tracer_.free_memory();
  return true;
}

void ClientRequests::respond(node::ClientReply&& reply, Instant now) {
  const auto waiter = waiters_.take(reply.client);
  const bool is_metered = !waiter || waiter->since != kNever;
  if (is_metered) meter_.answered(reply.outcome, waiter ? waiter->requests : 1);
  pacing_.answered(reply.client, now);
  if (!waiter) return;
  if (is_metered) meter_.waited(now - waiter->since, waiter->requests);
  tracer_.end(Waiters::slot_of(reply.client), reply.outcome, now);
  waiter->asker->answered(waiter->token, std::move(reply.outcome), node_of(reply.leader));
}

void ClientRequests::fail_all() {
  const Error unknown{ErrorCode::LeadershipLost, "this node stopped; the request may have taken effect"};
  for (const Waiter& waiter : waiters_.take_all())
    waiter.asker->answered(waiter.token, std::unexpected(unknown), kNobody);
  for (; has_submissions(); ++next_submission_)
    submissions_[next_submission_].done({std::unexpected(node_has_stopped()), kNobody, {}});
}

std::uint64_t ClientRequests::keep(std::function<void(Answered)> done) {
  if (free_tokens_.empty()) {
    callbacks_.push_back(std::move(done));
    return callbacks_.size() - 1;
  }
  const std::uint64_t token = free_tokens_.back();
  free_tokens_.pop_back();
  callbacks_[token] = std::move(done);
  return token;
}

void ClientRequests::answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) {
  const std::function<void(Answered)> done = std::exchange(callbacks_[token], nullptr);
  free_tokens_.push_back(token);
  done(describe_(std::move(outcome), leader));
}

}  // namespace pawl::real
