#include "real/cli/access_command.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "core/wire/auth.pb.h"
#include "core/wire/utf8.h"
#include "real/cli/login.h"
#include "real/cli/output.h"
#include "real/cli/render.h"
#include "real/clients/cpp/internal/transport.h"
#include "real/grpc/channel.h"
#include "real/grpc/credentials.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

struct AccessCommand {
  const google::protobuf::MethodDescriptor* method = nullptr;
  /// The request's fields by name.
  std::map<std::string, std::string> fields;
  bool needs_password = false;
  std::string password_file;
};

namespace {

struct AccessSyntax {
  std::string_view noun;
  std::string_view action;
  const char* method;
  /// The request's fields in upper case, then the options.
  std::string_view arguments;
};

constexpr AccessSyntax kAccessSyntax[] = {
    {"auth", "status", "GetStatus", ""},
    {"auth", "enable", "Enable", ""},
    {"auth", "disable", "Disable", ""},
    {"user", "list", "ListUsers", ""},
    {"user", "add", "AddUser", "NAME [--new-password-file FILE | --no-password]"},
    {"user", "passwd", "SetPassword", "NAME [--new-password-file FILE | --no-password]"},
    {"user", "delete", "DeleteUser", "NAME"},
    {"user", "grant", "GrantRole", "NAME ROLE"},
    {"user", "revoke", "RevokeRole", "NAME ROLE"},
    {"user", "add-token", "AddToken", "NAME LABEL"},
    {"user", "delete-token", "DeleteToken", "NAME LABEL"},
    {"role", "list", "ListRoles", ""},
    {"role", "add", "AddRole", "NAME"},
    {"role", "delete", "DeleteRole", "NAME"},
    {"role", "grant", "GrantRights", "NAME RIGHTS PREFIX [--space SPACE]"},
    {"role", "revoke", "RevokeRights", "NAME RIGHTS PREFIX [--space SPACE]"},
};

/// Consumes the option at the front of `words`. False if the command does not take it.
bool take_access_option(std::span<const std::string>& words, const AccessSyntax& syntax,
                        AccessCommand& command) {
  const std::string& word = words.front();
  words = words.subspan(1);
  if (word == "--no-password")
    return std::exchange(command.needs_password, false) && command.password_file.empty();
  const std::string name = word.substr(0, word.find('='));
  if (name == word && words.empty()) return false;
  const std::string value = name == word ? words.front() : word.substr(name.size() + 1);
  if (name == word) words = words.subspan(1);
  if (name == "--space")
    return syntax.arguments.contains(name) && command.fields.emplace("space", value).second;
  return name == "--new-password-file" && command.needs_password &&
         std::exchange(command.password_file, value).empty();
}

std::optional<AccessCommand> read_access_arguments(const AccessSyntax& syntax,
                                                   std::span<const std::string> words) {
  AccessCommand command;
  command.method = v1::AuthRequest::descriptor()->file()->service(0)->FindMethodByName(syntax.method);
  command.needs_password = command.method->input_type() == v1::PasswordRequest::descriptor();
  std::vector<std::string> plain;
  while (!words.empty() && words.front() != "--") {
    if (!words.front().starts_with("--")) {
      plain.push_back(words.front());
      words = words.subspan(1);
    } else if (!take_access_option(words, syntax, command)) {
      return std::nullopt;
    }
  }
  if (!words.empty()) plain.insert(plain.end(), words.begin() + 1, words.end());
  const auto names = *split_words(
      absl::AsciiStrToLower(std::string(syntax.arguments.substr(0, syntax.arguments.find('[')))));
  if (plain.size() != names.size()) return std::nullopt;
  for (std::size_t i = 0; i < names.size(); ++i) command.fields[names[i]] = plain[i];
  return command;
}

std::unique_ptr<google::protobuf::Message> new_message(const google::protobuf::Descriptor* type) {
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

std::expected<void, std::string> fill_access_request(const AccessCommand& command,
                                                     google::protobuf::Message& request) {
  auto fields = command.fields;
  if (command.needs_password) {
    const auto password = read_new_password(command.password_file);
    if (!password) return std::unexpected(password.error());
    fields["password"] = *password;
  }
  for (const auto& [name, value] : fields) {
    if (name != "prefix" && wire::to_utf8(value) != value)
      return std::unexpected("the " + name + " is not UTF-8 text");
    request.GetReflection()->SetString(&request, request.GetDescriptor()->FindFieldByName(name), value);
  }
  return {};
}

struct AccessOutput {
  std::string text;
  nlohmann::ordered_json json;
};

AccessOutput users_output(const v1::ListUsersReply& reply) {
  AccessOutput out{"", {{"users", nlohmann::ordered_json::array()}}};
  for (const auto& user : reply.users()) {
    const std::vector<std::string> roles(user.roles().begin(), user.roles().end());
    const std::vector<std::string> tokens(user.tokens().begin(), user.tokens().end());
    out.text += fmt::format("{} roles={} password={} tokens={}\n", user.name(), fmt::join(roles, ","),
                            user.has_password() ? "yes" : "no", fmt::join(tokens, ","));
    out.json["users"].push_back(
        {{"name", user.name()}, {"roles", roles}, {"has_password", user.has_password()}, {"tokens", tokens}});
  }
  return out;
}

AccessOutput roles_output(const v1::ListRolesReply& reply) {
  AccessOutput out{"", {{"roles", nlohmann::ordered_json::array()}}};
  for (const auto& role : reply.roles()) {
    out.text += role.name() + "\n";
    auto grants = nlohmann::ordered_json::array();
    for (const auto& grant : role.grants()) {
      const bool is_text = wire::to_utf8(grant.prefix()) == grant.prefix();
      out.text +=
          fmt::format("  {} '{}'{}\n", grant.right(),
                      is_text ? absl::Utf8SafeCHexEscape(grant.prefix()) : absl::CHexEscape(grant.prefix()),
                      grant.space().empty() ? "" : " in space " + grant.space());
      grants.push_back({{"right", grant.right()},
                        {"space", grant.space()},
                        {is_text ? "prefix" : "prefix_base64",
                         is_text ? grant.prefix() : absl::Base64Escape(grant.prefix())}});
    }
    out.json["roles"].push_back({{"name", role.name()}, {"grants", grants}});
  }
  return out;
}

AccessOutput access_output(const google::protobuf::Message& reply) {
  if (const auto* users = dynamic_cast<const v1::ListUsersReply*>(&reply)) return users_output(*users);
  if (const auto* roles = dynamic_cast<const v1::ListRolesReply*>(&reply)) return roles_output(*roles);
  if (const auto* status = dynamic_cast<const v1::AuthStatusReply*>(&reply))
    return {status->enabled() ? "enabled; logged in as " + status->user() + "\n" : "disabled\n",
            {{"enabled", status->enabled()}, {"user", status->user()}, {"revision", status->revision()}}};
  const std::string& token = static_cast<const v1::AuthChangeReply&>(reply).token();
  if (token.empty()) return {"ok\n", {{"ok", true}}};
  return {token + "\n", {{"token", token}}};
}

}  // namespace

std::expected<Command, std::string> parse_access_command(std::span<const std::string> words) {
  std::vector<std::string_view> actions;
  for (const AccessSyntax& syntax : kAccessSyntax) {
    if (syntax.noun != words[0]) continue;
    actions.push_back(syntax.action);
    if (words.size() < 2 || syntax.action != words[1]) continue;
    auto access = read_access_arguments(syntax, words.subspan(2));
    if (!access)
      return std::unexpected(fmt::format("usage: {} {} {}", syntax.noun, syntax.action, syntax.arguments));
    Command command;
    command.verb = Verb::Access;
    command.access = std::make_shared<const AccessCommand>(*std::move(access));
    return command;
  }
  return std::unexpected(fmt::format("usage: {} {}", words[0], fmt::join(actions, "|")));
}

std::expected<int, Error> run_access_command(const Flags& flags, const AccessCommand& command) {
  if (const auto safe = api::check_cleartext(flags.endpoints);
      !safe && command.needs_password && !api::channel_tls()) {
    write_error(fmt::format("pawl: {}\n", safe.error()));
    return kExitUsage;
  }
  const auto request = new_message(command.method->input_type());
  if (const auto filled = fill_access_request(command, *request); !filled) {
    write_error(fmt::format("pawl: {}\n", filled.error()));
    return kExitUsage;
  }
  const auto reply = new_message(command.method->output_type());
  const bool is_change = command.method->output_type() == v1::AuthChangeReply::descriptor();
  const std::string path = fmt::format("/pawl.v1.Auth/{}", command.method->name());
  client::Transport transport(api::make_endpoints(flags.endpoints), flags.timeout, flags.timeout);
  client::RetryPolicy policy = transport.policy({});
  policy.is_unkeyed_write = is_change;
  if (const auto sent = transport.unary(path.c_str(), *request, *reply, policy); !sent)
    return std::unexpected(client::error_of(sent.error()));
  const AccessOutput out = access_output(*reply);
  return write_out(flags.format == Format::Json ? out.json.dump() + "\n" : out.text, 0);
}

bool may_hold_secret(const std::string& line) {
  std::string text = absl::AsciiStrToLower(line);
  absl::StripAsciiWhitespace(&text);
  if (!text.starts_with("user") && !text.starts_with("auth")) return false;
  const auto words = split_words(line);
  return !words || !parse_access_command(*words) || text.contains("pawl_");
}

}  // namespace pawl::real::cli
