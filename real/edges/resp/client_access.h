#pragma once
// Who a Redis connection is, and what it may do. Belongs to the loop's thread.

#include "real/auth/access.h"
#include "real/host/caller.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {

class NodeSide;
class Responder;

class ClientAccess {
 public:
  /// Whether a command may run now. If not, it is either refused, or tried again when the responder is
  /// touched.
  struct Admission {
    bool must_wait = false;
    /// A Redis error; empty if there is none.
    std::string refusal{};
  };

  /// Before this, and on a node without an Access, everything is allowed.
  void attach(NodeSide& node, Responder& responder);
  void set_certificate_name(std::string name);
  /// Forgets AUTH.
  void log_out() {
    adopt(std::make_shared<auth::Login>(auth::Credentials{.certificate_name = certificate_name_}));
  }
  /// `user` is empty if the client sent only a password.
  Admission log_in(std::string_view user, std::string_view secret);

  bool is_open() const { return access_ == nullptr || access_->is_open(); }
  /// For the fast paths. Otherwise a command takes the general path, which reports the reason.
  bool allows(const node::Ask& ask);
  /// Checks the command as such. Its requests go through authorize().
  Admission admit(const Command& command, const CommandFacts& facts);
  auth::Denial authorize(node::Ask& ask);
  /// The commands that arrived together wait for the policy only once.
  void end_batch() { has_waited_ = false; }

  const auth::LoginPtr& login() const { return login_; }
  std::string user_name();
  /// Null while access control is off, and before a login.
  auth::UserPtr user();
  void set_address(std::string address);
  /// With the current user.
  const CallerPtr& caller();

 private:
  void adopt(auth::LoginPtr login);
  void refresh();
  bool waits_for_policy();
  Admission refuse(const Error& error);
  Admission conclude_login(std::string_view user);
  /// Returns a function for any thread that ends the wait, with the verdict on `attempt_` if there is one.
  std::function<void(std::optional<auth::Identity>)> resumer();

  NodeSide* node_ = nullptr;
  Responder* responder_ = nullptr;
  auth::Access* access_ = nullptr;
  std::string certificate_name_;
  auth::LoginPtr login_;
  CallerPtr caller_ = std::make_shared<const Caller>(Caller{"", "", new_pipeline()});
  // As of this generation of Access.
  std::uint64_t generation_ = 0;
  auth::Identity identity_;
  bool is_current_ = false;
  // The AUTH that is under way.
  auth::LoginPtr attempt_;
  std::optional<auth::Identity> verdict_;
  bool is_waiting_ = false;
  bool has_waited_ = false;
};

}  // namespace pawl::real::resp
