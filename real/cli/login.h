#pragma once
// Reads passwords and tokens from a file, the environment or the terminal, but never from an argument.

#include <expected>
#include <string>

namespace pawl::real::cli {

struct LoginFlags {
  std::string user;
  std::string password_file;
  std::string token_file;
};

/// Sets the credentials of this process.
std::expected<void, std::string> log_in(const LoginFlags& flags);
/// From `file` unless that is empty, else from PAWL_NEW_PASSWORD, else from the terminal.
std::expected<std::string, std::string> read_new_password(const std::string& file);
/// Of a user of etcd: from `file` unless that is empty, else from PAWL_SOURCE_PASSWORD, else from the
/// terminal.
std::expected<std::string, std::string> read_source_password(const std::string& file);

}  // namespace pawl::real::cli
