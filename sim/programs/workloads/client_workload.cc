#include "sim/programs/workloads/client_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr Duration kRetryPause = milliseconds(500);

Completion completion_of_error(std::int64_t code, const Json& body, const WorkloadSettings& settings) {
  constexpr std::array<std::int64_t, 9> kDefinite{
      kNodeNotFound,    kNotSupported,     kTemporarilyUnavailable, kMalformedRequest,   kAborted,
      kKeyDoesNotExist, kKeyAlreadyExists, kPreconditionFailed,     kTransactionConflict};
  const Json& text = member(body, "text");
  return {.end = std::ranges::count(kDefinite, code) > 0 ? CallEnd::Refused : CallEnd::Unknown,
          .error = settings.hides_error_codes
                       ? text_of(text)
                       : fmt::format("error {}{}", code, text.is_string() ? ": " + text_of(text) : ""),
          .is_condition_refused =
              code == kKeyDoesNotExist || code == kKeyAlreadyExists || code == kPreconditionFailed};
}

/// Empty if the answer is a well-formed success.
std::string defect_of(const Message& answer, const Json& body, const std::string& request_type,
                      const RequiredField& field) {
  if (answer.type == "error") return "an error needs an integer code";
  if (answer.type != request_type + "_ok")
    return fmt::format("the type must be {}_ok or error", request_type);
  if (field.name.empty()) return {};
  if (body.contains(field.name) && (field.is_valid == nullptr || field.is_valid(member(body, field.name))))
    return {};
  return fmt::format("it needs the field \"{}\" with {}", field.name, field.expected);
}

}  // namespace

Rejection failed_final_reads(const std::string& call) {
  return {"final reads fail", fmt::format("no node served {} after the faults had ended", call)};
}

ClientWorkload::ClientWorkload(const WorkloadSettings& settings) : settings_(settings) {
  for (std::uint32_t node = 0; node < settings.node_count; ++node)
    if (settings.duties[node] == MemberDuty::Removed) silent_nodes_.insert(node);
}

Response ClientWorkload::request(Connection& connection, std::uint32_t node, Json body,
                                 const RequiredField& field) {
  const std::uint32_t client = connection.client_number();
  body["msg_id"] = ++last_msg_id_[client];
  const Message message = make_message(fmt::format("c{}", client), node_name(node), body);
  const SimTime began = connection.client_time();
  const auto answer = connection.exchange(node, message);
  if (!answer && answer.error().may_have_arrived) return {{.end = CallEnd::Unknown, .error = "no answer"}};
  if (!answer) return {{.end = CallEnd::Refused, .error = "the node is down"}};
  answers_ += answer->type != "error" || connection.has_server_replied(began) ? 1 : 0;
  Json reply = body_of(*answer);
  if (const auto code = integer_of(member(reply, "code")); code && answer->type == "error") {
    Completion completion = completion_of_error(*code, reply, settings_);
    return {std::move(completion), std::move(reply)};
  }
  const std::string defect = defect_of(*answer, reply, message.type, field);
  if (defect.empty()) {
    ++successes_;
    return {{.end = CallEnd::Done}, std::move(reply)};
  }
  connection.reject(
      {"malformed answer to " + message.type, fmt::format("{}: {}", defect, excerpt(answer->body, 200))});
  return {{.end = CallEnd::Unknown, .error = "malformed answer"}};
}

Response ClientWorkload::record(Connection& connection, std::uint32_t node, Operation operation, Json body,
                                const RequiredField& field) {
  const std::size_t call = connection.begin_operation(std::move(operation));
  Response response = request(connection, node, std::move(body), field);
  if (response.is_ok() && !field.name.empty())
    response.completion.value = edn_of(member(response.body, field.name));
  connection.end_operation(call, response.completion);
  return response;
}

void ClientWorkload::top_up(Connection& connection) {
  constexpr std::uint64_t kSuccessesMin = 16;
  constexpr int kFailuresMax = 8;
  if (settings_.is_minimal) return;
  for (int failures = 0; successes_ < kSuccessesMin && failures < kFailuresMax;)
    if (!perform(connection, static_cast<std::uint32_t>(failures) % settings_.node_count)) ++failures;
}

bool ClientWorkload::retry(Connection& connection, int attempts_min,
                           const std::function<bool()>& attempt) const {
  const SimTime deadline = connection.client_time() + settings_.final_call_time;
  for (int attempts = 1; !attempt(); ++attempts) {
    if (attempts >= attempts_min && connection.client_time() >= deadline) return false;
    connection.pause(kRetryPause);
  }
  return true;
}

bool ClientWorkload::insist(Connection& connection, std::uint32_t node,
                            const std::function<bool()>& attempt) {
  constexpr int kAttemptsMin = 10;
  if (const auto has_served = try_passive(node, attempt)) return *has_served;
  const std::uint64_t answers_before = answers_;
  if (retry(connection, kAttemptsMin, attempt)) return true;
  if (answers_ == answers_before && excuse_silence(node)) return false;
  connection.reject(
      {"final reads fail", fmt::format("{} served none for {} s after the faults had ended",
                                       settings_.names[node], settings_.final_call_time.ns / seconds(1).ns)});
  return false;
}

void ClientWorkload::require_answers(Connection& connection,
                                     const std::function<void(std::uint32_t node)>& attempt) {
  for (std::uint32_t node = 0; node < settings_.node_count; ++node) {
    const auto is_answered = [&, answers_before = answers_] {
      attempt(node);
      return answers_ != answers_before;
    };
    if (try_passive(node, is_answered).has_value() || retry(connection, 1, is_answered) ||
        excuse_silence(node))
      continue;
    return connection.reject(
        {"a node is silent",
         fmt::format("{} answered no call for {} s after the faults had ended", settings_.names[node],
                     settings_.final_call_time.ns / seconds(1).ns),
         settings_.allows_silent_nodes ? "" : settings_.silence_advice});
  }
}

std::optional<bool> ClientWorkload::try_passive(std::uint32_t node, const std::function<bool()>& attempt) {
  constexpr int kPassiveAttempts = 3;
  if (settings_.duties[node] == MemberDuty::Serves) return std::nullopt;
  if (silent_nodes_.contains(node)) return false;
  if (silent_nodes_.size() + 1 == settings_.node_count) return std::nullopt;
  for (int i = 0; i < kPassiveAttempts; ++i)
    if (attempt()) return true;
  silent_nodes_.insert(node);
  return false;
}

bool ClientWorkload::excuse_silence(std::uint32_t node) {
  silent_nodes_.insert(node);
  return settings_.allows_silent_nodes && silent_nodes_.size() < settings_.node_count;
}

bool ClientWorkload::try_nodes(Connection& connection, std::uint32_t first,
                               const std::function<bool(std::uint32_t node)>& attempt) {
  return retry(connection, 1, [&] {
    for (std::uint32_t i = 0; i < settings_.node_count; ++i) {
      const std::uint32_t node = (first + i) % settings_.node_count;
      if (!silent_nodes_.contains(node) && attempt(node)) return true;
    }
    return false;
  });
}

std::uint64_t ClientWorkload::pick(Connection& connection, const char* label, std::uint64_t count) {
  connection.client_choices().vary_quiet(label);
  return connection.client_choices().choose(label, count);
}

KeyPool::KeyPool(const WorkloadSettings& settings)
    : writes_max_(settings.writes_per_key_max), writes_(settings.key_count) {
  for (std::int64_t key = 0; key < end(); ++key) active_.push_back(key);
}

std::vector<std::int64_t> KeyPool::written() const {
  std::vector<std::int64_t> keys;
  for (std::int64_t key = 0; key < end(); ++key)
    if (writes_[static_cast<std::size_t>(key)] != 0) keys.push_back(key);
  return keys;
}

std::int64_t KeyPool::next_value(std::int64_t key) {
  const std::uint64_t value = ++writes_[static_cast<std::size_t>(key)];
  if (value == writes_max_) {
    std::ranges::replace(active_, key, end());
    writes_.push_back(0);
  }
  return static_cast<std::int64_t>(value);
}

}  // namespace pawl::sim::external
