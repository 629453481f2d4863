#include "real/api/users.h"

#include <utility>

#include "core/base/check.h"
#include "core/machine/store/operations.h"
#include "core/wire/auth.pb.h"
#include "real/auth/edits.h"
#include "real/auth/secrets.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

MessagePtr list_users(const auth::Policy& policy) {
  auto reply = std::make_unique<v1::ListUsersReply>();
  for (const auto& [name, user] : policy.users) {
    auto& out = *reply->add_users();
    out.set_name(name);
    out.set_has_password(!user->password_hash.empty());
    for (const std::string& role : user->roles) out.add_roles(role);
    for (const auto& [label, hash] : user->tokens) out.add_tokens(label);
  }
  return reply;
}

MessagePtr list_roles(const auth::Policy& policy) {
  auto reply = std::make_unique<v1::ListRolesReply>();
  for (const auto& [name, grants] : policy.roles) {
    auto& role = *reply->add_roles();
    role.set_name(name);
    for (const auth::Grant& grant : grants) {
      auto& out = *role.add_grants();
      out.set_right(std::string(auth::right_name(grant.right)));
      out.set_space(grant.space);
      out.set_prefix(grant.prefix);
    }
  }
  return reply;
}

/// Brings the local policy up to date, edits it, and commits unless it has changed meanwhile. Its pending
/// callback keeps it alive.
class AuthCall : public std::enable_shared_from_this<AuthCall> {
 public:
  AuthCall(Gateway& gateway, const CallContext& context, std::string method, MessagePtr request,
           Respond respond)
      : gateway_(gateway),
        context_(with_login(context)),
        method_(std::move(method)),
        request_(std::move(request)),
        respond_(std::move(respond)) {}

  void start() { authorize(&AuthCall::prepare); }

 private:
  using Stage = void (AuthCall::*)();
  static constexpr Duration kTimeout = seconds(5);

  void fail(Error error) { respond_(std::unexpected(wire::ApiError{std::move(error), {}})); }

  void schedule(Stage next, Duration delay = {}) {
    gateway_.run_after(delay, std::bind_front(next, shared_from_this()));
  }

  void authorize(Stage next) {
    gateway_.require(context_, method_ == "GetStatus" ? auth::require_user : auth::require_admin,
                     [self = shared_from_this(), next](const auth::Identity& identity) {
                       if (!identity) return self->fail(identity.error());
                       self->user_ = *identity;
                       self->schedule(next);
                     });
  }

  /// Also takes the password out of the request, which is logged.
  void prepare() {
    auto* request = dynamic_cast<v1::PasswordRequest*>(request_.get());
    if (request == nullptr || !request->has_password()) return read_revision();
    std::string password = request->password();
    request->clear_password();
    if (password.size() < auth::kPasswordBytesMin || password.size() > auth::kPasswordBytesMax)
      return fail({ErrorCode::InvalidArgument, "a password must have 8 to 1024 bytes"});
    gateway_.access().passwords().hash(
        std::move(password), [self = shared_from_this()](std::optional<std::string> hash) {
          if (!hash)
            return self->fail({ErrorCode::Overloaded, "this node is busy checking passwords; retry later"});
          self->password_hash_ = *std::move(hash);
          self->read_revision();
        });
  }

  void read_revision() {
    const machine::Query query =
        store::operation({store::GetSpaceRequest{.space = std::string(auth::kPolicySpace)}});
    gateway_.submit_unchecked(
        {query, node::WhenNotLeader::Forward}, [self = shared_from_this()](const Answered& answered) {
          const auto* space =
              answered.outcome ? store::reply_as<store::SpaceReply>(*answered.outcome) : nullptr;
          if (space == nullptr)
            return self->give_up(answered.outcome ? auth::policy_not_current() : answered.outcome.error());
          self->space_ = *space;
          self->schedule(&AuthCall::await_revision);
        });
  }

  void give_up(Error error) { is_committed_ ? acknowledge() : fail(std::move(error)); }
  void acknowledge() { respond_(std::make_unique<v1::AuthChangeReply>(reply_)); }

  void await_revision() {
    if (read_monotonic() > deadline_) return give_up(auth::policy_not_current());
    if (gateway_.access().policy()->revision < space_.revision)
      return schedule(&AuthCall::await_revision, milliseconds(2));
    // The caller must still be an administrator under the policy that it changes.
    is_committed_ ? acknowledge()
                  : authorize(method_ == "Enable" ? &AuthCall::prove_admin : &AuthCall::execute);
  }

  void prove_admin() {
    gateway_.access().authenticate(
        context_.login, [self = shared_from_this()](const auth::Identity& identity) {
          if (auth::Denial denial = identity ? auth::require_admin(identity->get()) : identity.error()) {
            denial->detail += "; to rule out a lockout, enable access control as a user with the role admin";
            self->gateway_.access().audit().denial(*denial, self->context_.client_address);
            return self->fail(*denial);
          }
          self->user_ = *identity;
          self->schedule(&AuthCall::execute);
        });
  }

  void execute() {
    const auto policy = gateway_.access().policy();
    if (method_ == "ListUsers") return respond_(list_users(*policy));
    if (method_ == "ListRoles") return respond_(list_roles(*policy));
    if (method_ == "GetStatus") {
      auto status = std::make_unique<v1::AuthStatusReply>();
      status->set_enabled(policy->is_enabled);
      status->set_revision(policy->revision);
      if (user_) status->set_user(user_->name);
      return respond_(std::move(status));
    }
    if (method_ == "Disable" && gateway_.access().requires_certificates() &&
        context_.certificate_name.empty())
      return fail(
          {ErrorCode::InvalidArgument,
           "this would lock you out: without access control, the node serves only clients with a "
           "certificate of its CA; repeat the command with one, or restart the nodes with --insecure"});
    auth::Editor editor(*policy);
    edit(editor);
    auto steps = editor.finish(context_.certificate_name);
    if (steps) return steps->empty() ? acknowledge() : commit(*std::move(steps));
    // A refused argument may be a misplaced secret.
    gateway_.access().audit().action(user_.get(), method_, steps.error());
    fail(steps.error());
  }

  std::string field(const std::string& name) const {
    return request_->GetReflection()->GetString(*request_, request_->GetDescriptor()->FindFieldByName(name));
  }

  void edit(auth::Editor& editor) {
    if (method_ == "Enable" || method_ == "Disable") return editor.set_enabled(method_ == "Enable");
    const std::string name = field("name");
    if (method_ == "AddUser") editor.add_user(name);
    if (method_ == "AddUser" || method_ == "SetPassword") return editor.set_password(name, password_hash_);
    if (method_ == "DeleteUser") return editor.delete_user(name);
    if (method_ == "GrantRole") return editor.grant_role(name, field("role"));
    if (method_ == "RevokeRole") return editor.revoke_role(name, field("role"));
    if (method_ == "AddToken") return reply_.set_token(editor.add_token(name, field("label")));
    if (method_ == "DeleteToken") return editor.delete_token(name, field("label"));
    if (method_ == "AddRole") return editor.add_role(name);
    if (method_ == "DeleteRole") return editor.delete_role(name);
    PAWL_CHECK(method_ == "GrantRights" || method_ == "RevokeRights");
    editor.set_rights(name, field("rights"), field("space"), field("prefix"), method_ == "GrantRights");
  }

  void commit(std::vector<machine::Step> steps) {
    machine::Request request = auth::policy_change(std::move(steps), space_.timestamp);
    gateway_.submit_unchecked(
        {std::move(request), node::WhenNotLeader::Forward},
        [self = shared_from_this()](const Answered& answered) { self->committed(answered.outcome); });
  }

  void committed(const machine::Outcome& outcome) {
    if (!outcome && outcome.error().code == ErrorCode::Conflict) return read_revision();
    request_->DiscardUnknownFields();
    gateway_.access().audit().action(user_.get(), method_ + "(" + request_->ShortDebugString() + ")",
                                     outcome ? std::nullopt : std::optional(outcome.error()));
    if (!outcome) return fail(outcome.error());
    is_committed_ = true;
    announce_commit();
  }

  /// Followers learn of a commit from the next log entry, or else only from the next heartbeat. This appends
  /// an entry that changes nothing. A read would not do, because it need not involve every follower.
  void announce_commit() {
    machine::Request request{{},
                             store::operation({store::DeleteKeyRequest{
                                 .space = std::string(auth::kPolicySpace), .key = auth::kAbsentRecord}})};
    // The change is committed whether or not this succeeds.
    gateway_.submit_unchecked(
        {std::move(request), node::WhenNotLeader::Forward},
        [self = shared_from_this()](const Answered&) { self->read_revision(); }, deadline_);
  }

  Gateway& gateway_;
  CallContext context_;
  std::string method_;
  MessagePtr request_;
  Respond respond_;
  Instant deadline_ = read_monotonic() + kTimeout;
  auth::UserPtr user_;
  std::string password_hash_;
  store::SpaceReply space_;
  v1::AuthChangeReply reply_;
  bool is_committed_ = false;
};

}  // namespace

UnaryHandler auth_handler(const google::protobuf::MethodDescriptor& method) {
  return [&method](Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
    std::make_shared<AuthCall>(gateway, context, std::string(method.name()), std::move(request),
                               std::move(respond))
        ->start();
  };
}

}  // namespace pawl::real::api
