#include "sim/programs/clients/shipped_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "sim/base/strings.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/programs/base/embedded_files.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kClientsDirectory = "clients/shipped/";

/// What follows `NAME: ` in each comment that is a line of its own and begins so.
std::vector<std::string> headers_of(std::string_view text, std::string_view name) {
  const std::string start = fmt::format("\n{} {}: ", text.starts_with("//") ? "//" : "#", name);
  std::vector<std::string> values;
  for (std::size_t at = 0; (at = text.find(start)) != std::string_view::npos;) {
    text.remove_prefix(at + start.size());
    values.emplace_back(text.substr(0, text.find('\n')));
  }
  return values;
}

/// Empty if there is no such line.
std::string header_of(std::string_view text, std::string_view name) {
  const std::vector<std::string> values = headers_of(text, name);
  return values.empty() ? "" : values.front();
}

/// The first line that a shell command prints.
std::string first_line_of(const std::string& command) {
  // NOLINTNEXTLINE(cert-env33-c): the command is ours, and the shell searches PATH.
  std::FILE* const output = popen(command.c_str(), "r");
  if (output == nullptr) return {};
  std::array<char, 4096> buffer{};
  const std::string text(buffer.data(), std::fread(buffer.data(), 1, buffer.size(), output));
  pclose(output);
  return text.substr(0, text.find('\n'));
}

}  // namespace

std::vector<ShippedClient> shipped_clients() {
  std::vector<ShippedClient> clients;
  for (const ExampleFile& file : example_files()) {
    if (!file.path.starts_with(kClientsDirectory)) continue;
    const std::string port = header_of(file.text, "Port");
    const std::string needs = header_of(file.text, "Needs");
    const std::size_t comma = needs.find(", ");
    for (const std::string& name : split_words(header_of(file.text, "Names")))
      clients.push_back({.name = name,
                         .file = std::string(file.name()),
                         .workloads = split_words(header_of(file.text, "Workloads")),
                         .port = static_cast<std::uint16_t>(port.empty() ? 0 : std::stoul(port)),
                         .module = needs.substr(0, comma),
                         .remedy = needs.empty() ? "" : needs.substr(comma + 2),
                         .logins = headers_of(file.text, "Login")});
  }
  return clients;
}

std::string shipped_client_names() {
  std::string names;
  for (const ShippedClient& client : shipped_clients()) names += (names.empty() ? "" : ", ") + client.name;
  return names;
}

std::optional<ShippedClient> shipped_client_of(std::string_view command) {
  for (ShippedClient& client : shipped_clients())
    if (command.substr(0, command.find(' ')) == client.name) return std::move(client);
  return std::nullopt;
}

std::string python_for(const ShippedClient& client) {
  // Debian's packages are only for its own Python, which need not be the first on PATH. A version manager's
  // script would be slow to simulate, so the interpreter names itself.
  for (const char* python : {"python3", "/usr/bin/python3"}) {
    std::string path = first_line_of(
        fmt::format("cd / && {} -B -c 'import sys, {}; print(sys.executable)' 2>/dev/null </dev/null", python,
                    client.module.empty() ? "json" : client.module));
    if (!path.empty()) return path;
  }
  if (client.module.empty()) throw CannotSimulate(fmt::format("the {} client needs python3", client.name));
  throw CannotSimulate(fmt::format("the {} client needs the Python module {}; install {}", client.name,
                                   client.module, client.remedy));
}

ClientProgram program_for(const ShippedClient& client, const std::vector<std::string>& own_files) {
  const std::string name = client.file.substr(0, client.file.rfind('.'));
  const std::string script = name + ".py";
  if (client.file != script && std::ranges::count(own_files, script) == 0)
    return ClientProgram{"exec ./" + name, {{name, std::string(compiled_client(name)), 0755}}};
  // Looking for installed packages is a third of Python's start. A user's copy may need them.
  const bool needs_packages = !client.module.empty() || !own_files.empty();
  ClientProgram program{
      fmt::format("exec {}{} {}", shell_word(python_for(client)), needs_packages ? "" : " -S", script), {}};
  for (const ExampleFile& file : example_files())
    if (file.path.starts_with(kClientsDirectory) && file.path.ends_with(".py"))
      program.files.push_back({std::string(file.name()), std::string(file.text), 0644});
  return program;
}

}  // namespace pawl::sim::external
