#include "real/edges/resp/client_access.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/machine/store/operations.h"
#include "real/edges/resp/node_side.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {
namespace {

constexpr const char* kWrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";
constexpr const char* kPolicyLoading = "LOADING this node has not caught up with a leader: try again";
/// They show or affect other users' connections and scripts.
constexpr auto kAdminCommands = std::to_array<std::string_view>(
    {"client|list", "client|kill", "script|flush", "script|kill", "config|resetstat", "slowlog|reset"});

bool uses_data(const CommandFacts& facts, Database database) {
  if (facts.name == "dbsize") return !database.is_default();
  return facts.has_flag("write") || facts.has_flag("readonly") || facts.name == "watch" ||
         facts.name == "exec";
}

/// A command's own requests would reveal these rights only late, or not at all.
auth::Denial check_in_advance(const auth::User* user, const Command& command, const CommandFacts& facts,
                              Database database) {
  const bool flushes = facts.name == "flushdb";
  const bool watches = facts.name == "watch" && !database.is_default();
  if (!flushes && !watches && facts.name != "dbsize") return std::nullopt;
  const std::string space = database.space();
  machine::Transaction work;
  const auto add = [&](store::Step step) { work.steps.emplace_back(store::operation(std::move(step))); };
  if (watches)
    for (const std::string_view key : command.arguments().subspan(1))
      add({store::GetKeyRequest{.space = space, .key = std::string(key)}});
  if (flushes) add({store::DeleteRangeRequest{.space = space}});
  if (!watches) add({store::ScanKeysRequest{.space = space}});
  return auth::decide(user, machine::Request{{}, std::move(work)});
}

/// As Redis without a password: the user default gets in with any.
ClientAccess::Admission log_in_without_users(std::string_view user) {
  if (!user.empty()) return {.refusal = user == "default" ? "" : kWrongPassword};
  return {.refusal =
              "ERR AUTH <password> called without any password configured for the default user. Are you sure "
              "your configuration is correct?"};
}

}  // namespace

void ClientAccess::attach(NodeSide& node, Responder& responder) {
  node_ = &node;
  responder_ = &responder;
  access_ = node.access();
  log_out();
}

void ClientAccess::set_certificate_name(std::string name) {
  certificate_name_ = std::move(name);
  log_out();
}

void ClientAccess::adopt(auth::LoginPtr login) {
  login_ = std::move(login);
  generation_ = 0;
}

void ClientAccess::refresh() {
  if (generation_ == access_->generation() && is_current_) return;
  generation_ = access_->generation();
  is_current_ = access_->is_current();
  identity_ = access_->recall(*login_);
}

std::string ClientAccess::user_name() {
  if (is_open()) return "default";
  refresh();
  return identity_ && *identity_ ? (*identity_)->name : "default";
}

auth::UserPtr ClientAccess::user() {
  if (is_open()) return nullptr;
  refresh();
  return identity_.value_or(nullptr);
}

void ClientAccess::set_address(std::string address) {
  caller_ = std::make_shared<const Caller>(Caller{std::move(address), caller_->user, caller_->pipeline});
}

const CallerPtr& ClientAccess::caller() {
  const auth::UserPtr current = user();
  const std::string_view name = current ? std::string_view(current->name) : "";
  if (name != caller_->user)
    caller_ = std::make_shared<const Caller>(Caller{caller_->address, std::string(name), caller_->pipeline});
  return caller_;
}

bool ClientAccess::allows(const node::Ask& ask) {
  if (is_open()) return true;
  refresh();
  return is_current_ && identity_ && !auth::decide(identity_->get(), ask);
}

auth::Denial ClientAccess::authorize(node::Ask& ask) {
  // Redis commands reach only the spaces of databases, so the policy's own needs no protection here.
  if (is_open()) return std::nullopt;
  refresh();
  return is_current_ ? access_->authorize(identity_, ask, caller_->address) : auth::policy_not_current();
}

std::function<void(std::optional<auth::Identity>)> ClientAccess::resumer() {
  return [this, node = node_, weak = responder_->weak_from_this()](std::optional<auth::Identity> verdict) {
    node->post([this, weak, verdict = std::move(verdict)] {
      // The responder owns this object.
      const auto responder = weak.lock();
      if (!responder) return;
      verdict_ = verdict;
      is_waiting_ = false;
      has_waited_ = true;
      responder->touch();
    });
  };
}

bool ClientAccess::waits_for_policy() {
  if (!is_waiting_ && !has_waited_) is_waiting_ = access_->hold(std::bind_front(resumer(), std::nullopt));
  return is_waiting_;
}

ClientAccess::Admission ClientAccess::refuse(const Error& error) {
  if (!is_current_) return {.must_wait = waits_for_policy(), .refusal = kPolicyLoading};
  access_->audit().denial(error, caller_->address);
  return {.refusal = error.code == ErrorCode::Unauthenticated ? "NOAUTH Authentication required."
                                                              : "NOPERM " + error.detail};
}

ClientAccess::Admission ClientAccess::admit(const Command& command, const CommandFacts& facts) {
  if (is_open()) return {};
  refresh();
  if (!identity_) return refuse(identity_.error());
  if (!is_current_ && uses_data(facts, responder_->database())) return {.must_wait = waits_for_policy()};
  const auth::User* user = identity_->get();
  if (user == nullptr) return {};
  if (const auto denial = check_in_advance(user, command, facts, responder_->database()))
    return refuse(*denial);
  if (facts.first_key != 0 || command.size() < 2) return {};
  const CommandFacts* subcommand = find_subcommand(facts, command[1]);
  if (subcommand == nullptr || std::ranges::count(kAdminCommands, subcommand->name) == 0) return {};
  if (const auto denial = is_current_ ? auth::require_admin(user) : auth::policy_not_current())
    return refuse(*denial);
  if (subcommand->name != "client|list") access_->audit().action(user, subcommand->name);
  return {};
}

ClientAccess::Admission ClientAccess::log_in(std::string_view user, std::string_view secret) {
  // Earlier commands finish as the earlier user.
  if (is_waiting_ || responder_->pending_count() > 0) return {.must_wait = true};
  if (verdict_) return conclude_login(user);
  if (access_ != nullptr && waits_for_policy()) return {.must_wait = true};
  if (access_ == nullptr || (is_open() && access_->policy()->users.empty()))
    return log_in_without_users(user);
  attempt_ =
      std::make_shared<auth::Login>(auth::Credentials{.user = std::string(user.empty() ? "default" : user),
                                                      .secret = std::string(secret),
                                                      .certificate_name = certificate_name_});
  is_waiting_ = true;
  access_->authenticate(attempt_, resumer());
  return {.must_wait = true};
}

ClientAccess::Admission ClientAccess::conclude_login(std::string_view user) {
  const auth::Identity verdict = *std::exchange(verdict_, std::nullopt);
  auth::LoginPtr attempt = std::move(attempt_);
  if (verdict) {
    adopt(std::move(attempt));
    return {};
  }
  if (is_open() || (user == "default" && !access_->policy()->is_enabled)) return log_in_without_users(user);
  if (!access_->is_current()) return {.refusal = kPolicyLoading};
  access_->audit().denial(verdict.error(), caller_->address);
  return {.refusal = verdict.error().code == ErrorCode::Overloaded ? "OVERLOADED " + verdict.error().detail
                                                                   : kWrongPassword};
}

}  // namespace pawl::real::resp
