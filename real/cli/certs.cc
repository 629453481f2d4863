#include "real/cli/certs.h"

#include <absl/strings/str_split.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstring>
#include <filesystem>

#include "core/base/help_layout.h"
#include "real/base/failure.h"
#include "real/cli/output.h"
#include "real/cli/words.h"
#include "real/tls/authority.h"
#include "real/tls/context.h"

namespace pawl::real::cli {
namespace {

constexpr int kAuthorityDays = 3650;

struct CertsRequest {
  std::string directory;
  std::vector<std::string> nodes;
  std::vector<std::string> clients;
  int days = 730;
};

/// Becomes STEM.crt and STEM.key.
struct NewPair {
  std::string stem;
  std::string purpose;
  tls::KeyPair pem;
};

std::vector<std::string> hosts_in(const std::string& list) { return absl::StrSplit(list, ','); }

std::string check_hosts(const std::string& list) {
  for (const std::string& host : hosts_in(list))
    if (!tls::is_certificate_host(host))
      return fmt::format("'{}' is not a DNS name or IP address without a port", host);
  return {};
}

std::string check_client_name(const std::string& name) {
  const auto is_bad = [](unsigned char it) { return it <= ' ' || it == '/' || it == ',' || it == 0x7f; };
  if (!name.empty() && name.size() <= 64 && std::ranges::none_of(name, is_bad)) return {};
  return "a name has 1 to 64 bytes, without spaces, slashes, commas or control characters";
}

bool is_stem_taken(const std::string& stem) {
  return ::access((stem + ".crt").c_str(), F_OK) == 0 || ::access((stem + ".key").c_str(), F_OK) == 0;
}

std::expected<tls::KeyPair, std::string> read_authority(const std::string& stem) {
  const auto cert = tls::read_pem_file(stem + ".crt");
  if (!cert) return std::unexpected(fmt::format("cannot read {}.crt: {}", stem, cert.error()));
  const auto key = tls::read_pem_file(stem + ".key");
  if (!key) return std::unexpected(fmt::format("cannot read {}.key: {}", stem, key.error()));
  return tls::KeyPair{*cert, *key};
}

std::expected<std::vector<NewPair>, std::string> create_pairs(const CertsRequest& request) {
  const auto stem = [&](const std::string& name) {
    return (std::filesystem::path(request.directory) / name).string();
  };
  const bool has_authority = is_stem_taken(stem("ca"));
  const auto authority = has_authority ? read_authority(stem("ca")) : tls::create_authority(kAuthorityDays);
  if (!authority) return std::unexpected(authority.error());
  std::vector<NewPair> pairs;
  if (!has_authority)
    pairs.push_back({stem("ca"), "certificate authority; keep its key off the nodes", *authority});
  int number = 0;
  for (const std::string& hosts : request.nodes) {
    std::string name;
    while (name.empty() || is_stem_taken(stem(name))) name = fmt::format("node-{}", ++number);
    const auto pem = tls::issue_certificate(*authority, name, hosts_in(hosts), request.days);
    if (!pem) return std::unexpected(pem.error());
    pairs.push_back({stem(name), "node " + hosts, *pem});
  }
  for (const std::string& name : request.clients) {
    const auto pem = tls::issue_certificate(*authority, name, {}, request.days);
    if (!pem) return std::unexpected(pem.error());
    pairs.push_back({stem("client-" + name), "client " + name, *pem});
  }
  return pairs;
}

/// Returns an error message, or nothing.
std::string write_new_file(const std::string& path, std::string_view text, mode_t mode,
                           std::vector<std::string>& created) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (file < 0 && errno == EEXIST) return path + " already exists; move it away to replace it";
  if (file < 0) return fmt::format("cannot create {}: {}", path, std::strerror(errno));
  created.push_back(path);
  while (!text.empty()) {
    const ssize_t size = ::write(file, text.data(), text.size());
    if (size <= 0) break;
    text.remove_prefix(static_cast<std::size_t>(size));
  }
  std::string error;
  if (!text.empty() || ::fsync(file) != 0)
    error = fmt::format("cannot write {}: {}", path, std::strerror(errno));
  ::close(file);
  return error;
}

int certs_failure(int exit_code, const std::string& why) {
  fmt::print(stderr, "pawl certs: {}\n", why);
  return exit_code;
}

/// All files or none.
int write_pairs(const std::string& directory, const std::vector<NewPair>& pairs) {
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  if (failed)
    return certs_failure(kExitCannotCreate,
                         fmt::format("cannot create '{}': {}", directory, failed.message()));
  std::vector<std::string> created;
  std::string report;
  for (const NewPair& pair : pairs) {
    std::string error = write_new_file(pair.stem + ".key", pair.pem.key, 0600, created);
    if (error.empty()) error = write_new_file(pair.stem + ".crt", pair.pem.cert, 0644, created);
    if (!error.empty()) {
      for (const std::string& path : created) ::unlink(path.c_str());
      return certs_failure(kExitCannotCreate, error + " (no files were written)");
    }
    report += fmt::format("{0}.crt, {0}.key: {1}\n", pair.stem, pair.purpose);
  }
  return write_out(report, 0);
}

/// Replaces a duration with its number of days. Returns what is wrong, or nothing.
std::string convert_to_days(std::string& text) {
  constexpr std::int64_t kDayNs = seconds(86'400).ns;
  const std::int64_t ns = parse_duration(text).value_or(Duration{}).ns;
  if (ns == 0 || ns % kDayNs != 0 || ns / kDayNs > kAuthorityDays)
    return fmt::format("expected whole days with a unit, from 1d to {}d", kAuthorityDays);
  text = std::to_string(ns / kDayNs);
  return {};
}

}  // namespace

int run_certs(int argc, const char* const* argv) {
  CertsRequest request;
  CLI::App app("Creates TLS certificates, and a CA if DIR has none. Never overwrites a file.", "pawl certs");
  app.footer("Example:\n  pawl certs certs --node a.example --node b.example --client root");
  app.add_option("DIR", request.directory, "directory for the files")->required();
  app.add_option("--node", request.nodes,
                 "HOST[,HOST...]: all names and IP addresses of one node; repeat for each node")
      ->check(check_hosts);
  app.add_option("--client", request.clients, "user name of one client; repeat for each client")
      ->check(check_client_name);
  app.add_option("--valid-for", request.days, "validity of the new node and client certificates [730d]")
      ->transform(CLI::Validator(convert_to_days, ""))
      ->type_name("DURATION");
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return write_out(lay_out_help(app.help()), 0);
  } catch (const CLI::ParseError& error) {
    return certs_failure(kExitUsage, fmt::format("{}; see pawl certs --help", error.what()));
  }
  if (request.nodes.empty() && request.clients.empty())
    return certs_failure(kExitUsage, "give at least one --node or --client");
  for (const std::string& name : request.clients)
    if (std::ranges::count(request.clients, name) > 1)
      return certs_failure(kExitUsage, fmt::format("--client {} is given twice", name));
  const auto pairs = create_pairs(request);
  return pairs ? write_pairs(request.directory, *pairs) : certs_failure(kExitData, pairs.error());
}

}  // namespace pawl::real::cli
