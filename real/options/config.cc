#include "real/options/config.h"

#include <fcntl.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl.h>
#include <google/protobuf/text_format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/groups.h"
#include "core/base/limits.h"
#include "core/base/version.h"
#include "core/node/zones.h"
#include "core/unicode/decoder.h"
#include "real/base/defaults.h"
#include "real/options/config.pb.h"
#include "real/options/dev_options.h"
#include "real/options/exposure.h"
#include "real/options/flags.h"
#include "real/options/help.h"
#include "real/options/storage_options.h"
#include "real/options/tls_options.h"

namespace pawl::real {
namespace {

/// Node ids and cluster ids are small numbers that people give; this is far above any.
constexpr std::uint64_t kIdMax = 1'000'000'000;
constexpr std::size_t kMembersMax = kNodesMax;
constexpr std::size_t kConfigBytesMax = 16U << 20U;

/// The first thing that the parser found wrong in a file, as "FILE:LINE:COLUMN: what".
class FirstError : public google::protobuf::io::ErrorCollector {
 public:
  explicit FirstError(std::string file) : file_(std::move(file)) {}
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  void RecordError(int line, int column, absl::string_view text) override {
    add(line, column, std::string(text));
  }
  void RecordWarning(int line, int column, absl::string_view text) override {
    RecordError(line, column, text);
  }
#else
  void AddError(int line, int column, const std::string& text) override { add(line, column, text); }
  void AddWarning(int line, int column, const std::string& text) override { add(line, column, text); }
#endif
  void add(int line, int column, const std::string& message) {
    const char* advice = message.contains("boolean") ? " Use true or false." : "";
    if (text_.empty()) text_ = fmt::format("{}:{}:{}: {}{}", file_, line + 1, column + 1, message, advice);
  }
  const std::string& text() const { return text_; }

 private:
  std::string file_;
  std::string text_;
};

std::expected<ConfigFile, Failure> read_file(const std::string& path) {
  const auto cannot = [&](std::string_view verb, int why) {
    return std::unexpected(Failure{
        kExitData, fmt::format("cannot {} the configuration file {}: {}", verb, path, std::strerror(why))});
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return cannot("open", errno);
  google::protobuf::io::FileInputStream stream(file);
  stream.SetCloseOnDelete(true);
  std::string bytes;
  const void* block = nullptr;
  for (int size = 0; stream.Next(&block, &size);) {
    bytes.append(static_cast<const char*>(block), static_cast<std::size_t>(size));
    if (bytes.size() > kConfigBytesMax) return cannot("read", EFBIG);
  }
  FirstError error(path);
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&error);
  ConfigFile read;
  const bool is_sound = parser.ParseFromString(unicode::decode_lines(bytes), &read) && error.text().empty();
  // A folder opens, and reads like an empty file but for this.
  if (stream.GetErrno() != 0) return cannot("read", stream.GetErrno());
  if (!is_sound) {
    return std::unexpected(Failure{kExitData, fmt::format("invalid configuration file: {}",
                                                          error.text().empty() ? path : error.text())});
  }
  return read;
}

/// The address that the flag or field `name` gives.
std::expected<Address, std::string> parse_named(std::string_view name, std::string_view text) {
  auto address = parse_address(text);
  if (!address) return std::unexpected(fmt::format("--{}: {}", name, address.error()));
  return address;
}

/// "off" means that the protocol is not served.
std::expected<std::optional<Address>, std::string> parse_edge(std::string_view name,
                                                              const std::string& text) {
  if (text == "off") return std::optional<Address>{};
  auto address = parse_named(name, text);
  if (!address) return std::unexpected(address.error());
  return std::optional<Address>{*std::move(address)};
}

/// Each text may hold several addresses, joined by commas.
std::expected<std::vector<Address>, std::string> parse_doors(const std::vector<std::string>& texts) {
  std::vector<Address> doors;
  for (std::string_view rest : texts) {
    while (!rest.empty()) {
      const std::size_t comma = rest.find(',');
      auto address = parse_named("join", rest.substr(0, comma));
      if (!address) return std::unexpected(address.error());
      if (address->port == 0) return std::unexpected("--join: a member's port must not be 0");
      doors.push_back(*std::move(address));
      rest = comma == std::string_view::npos ? std::string_view{} : rest.substr(comma + 1);
    }
  }
  if (doors.size() > kMembersMax)
    return std::unexpected(
        fmt::format("--join: {} addresses given, the maximum is {}", doors.size(), kMembersMax));
  return doors;
}

/// Nobody could answer a node that does not say where, and nobody else may have its number.
std::expected<void, std::string> check_join(const ConfigFile& given, const Config& config) {
  if (given.alone() && (!config.members.empty() || !config.join.empty()))
    return std::unexpected(
        "--alone creates a single-node cluster and cannot be combined with --members or --join");
  if (given.force_addresses() && config.members.empty())
    return std::unexpected("--force-addresses requires --members");
  if (config.join.empty()) return {};
  if (!config.members.empty())
    return std::unexpected(
        "--members bootstraps a new cluster and --join joins an existing one; use only one of them");
  if (!given.has_id()) return std::unexpected("--join requires --id with an ID that no other member uses");
  if (!given.has_peer() || config.peer.port == 0)
    return std::unexpected(
        "--join requires --peer HOST:PORT, the address at which the members can reach this node");
  return {};
}

std::expected<Numbers, std::string> read_numbers(const ConfigFile& given, Numbers numbers) {
  for (const NumberOption& option : kNumberOptions) {
    if (!given.GetReflection()->HasField(given, field_of(option.name))) continue;
    const std::uint32_t value = given.GetReflection()->GetUInt32(given, field_of(option.name));
    if (!option.allows(value))
      return std::unexpected(fmt::format("--{}: must be at least {} and at most {}, got {}", option.name,
                                         option.min, option.max, value));
    numbers.*option.value = value;
  }
  numbers.is_remembered_free_keys_given = given.has_remembered_free_keys();
  if (numbers.election_ms < 3 * numbers.heartbeat_ms) {
    return std::unexpected(
        fmt::format("--election-ms: must be at least three times --heartbeat-ms ({}), or one late heartbeat "
                    "would trigger an election",
                    numbers.heartbeat_ms));
  }
  return numbers;
}

constexpr std::array<std::pair<std::string_view, Confirm>, 3> kConfirms{
    {{"moved", Confirm::Moved}, {"always", Confirm::Always}, {"never", Confirm::Never}}};

std::expected<LogFormat, std::string> parse_log_format(const ConfigFile& given) {
  if (!given.has_log_format() || given.log_format() == "text") return LogFormat::Text;
  if (given.log_format() == "json") return LogFormat::Json;
  return std::unexpected(
      fmt::format("--log-format: invalid value '{}'; use text or json", given.log_format()));
}

std::expected<bool, std::string> read_insecure(const ConfigFile& given) {
  const char* variable = std::getenv(kInsecureVariable);
  const std::string_view value = variable == nullptr ? "" : variable;
  if (given.has_insecure()) return given.insecure();
  if (value.empty() || value == "0" || value == "1") return value == "1";
  return std::unexpected(fmt::format("{}: invalid value '{}'; use 1 or 0", kInsecureVariable, value));
}

/// The texts together mean a configuration, or they do not.
std::expected<Config, std::string> assemble(const ConfigFile& given, const Numbers& defaults) {
  Config config;
  if (auto read = read_storage_options(given, config); !read) return std::unexpected(read.error());
  if (given.has_id()) config.id = NodeId{given.id()};
  if (given.has_cluster()) config.cluster = ClusterId{given.cluster()};
  if (config.id.value == 0 || config.id.value > kIdMax || config.cluster.value == 0 ||
      config.cluster.value > kIdMax) {
    return std::unexpected(fmt::format("--id and --cluster must be numbers from 1 to {}", kIdMax));
  }

  auto members = parse_members({given.members().begin(), given.members().end()});
  if (!members) return std::unexpected(members.error());
  config.members = *std::move(members);
  const auto self = config.members.find(config.id);
  if (!config.members.empty() && self == config.members.end()) {
    return std::unexpected(fmt::format("this node's --id {} is not listed in --members", config.id.value));
  }
  const std::string peer = given.has_peer()               ? given.peer()
                           : self != config.members.end() ? text_of(self->second)
                                                          : kDefaultPeerAddress;
  auto peer_address = parse_named("peer", peer);
  if (!peer_address) return std::unexpected(peer_address.error());
  config.peer = *std::move(peer_address);
  config.is_peer_given = given.has_peer() || !config.members.empty();
  auto join = parse_doors({given.join().begin(), given.join().end()});
  if (!join) return std::unexpected(join.error());
  config.join = *std::move(join);
  if (auto fits = check_join(given, config); !fits) return std::unexpected(fits.error());
  if (given.has_groups()) config.groups = given.groups();
  if (config.groups && (*config.groups < 1 || *config.groups > kGroupsMax))
    return std::unexpected(
        fmt::format("--groups: must be at least 1 and at most {}, got {}", kGroupsMax, *config.groups));
  config.zone = given.zone();
  if (given.has_zone() && (config.zone.empty() || !node::is_valid_zone(config.zone)))
    return std::unexpected(
        fmt::format("--zone: must have 1 to {} letters, digits and . _ -", node::kZoneBytesMax));
  config.forces_addresses = given.force_addresses();
  config.may_begin_alone = given.alone() || (!given.has_id() && is_loopback(config.peer));

  auto grpc = parse_edge("grpc", given.has_grpc() ? given.grpc() : kDefaultGrpcAddress);
  if (!grpc) return std::unexpected(grpc.error());
  config.grpc = *std::move(grpc);
  auto resp = parse_edge("resp", given.has_resp() ? given.resp() : kDefaultRespAddress);
  if (!resp) return std::unexpected(resp.error());
  config.resp = *std::move(resp);

  const std::string mode = given.has_resp_mode() ? given.resp_mode() : "proxy";
  if (mode != "proxy" && mode != "cluster")
    return std::unexpected(fmt::format("--resp-mode: invalid value '{}'; use proxy or cluster", mode));
  config.resp_mode = mode == "cluster" ? RespMode::Cluster : RespMode::Proxy;

  auto http = parse_edge("http", given.has_http() ? given.http() : "off");
  if (!http) return std::unexpected(http.error());
  config.http = *std::move(http);

  // Several nodes on one machine have their own --grpc, and must not compete for a port that they never
  // named.
  const char* const usual_rest = given.has_grpc() ? "off" : kDefaultRestAddress;
  auto rest = parse_edge("rest", given.has_rest() ? given.rest() : usual_rest);
  if (!rest) return std::unexpected(rest.error());
  config.rest = *std::move(rest);

  auto etcd = parse_edge("etcd", given.has_etcd() ? given.etcd() : "off");
  if (!etcd) return std::unexpected(etcd.error());
  config.etcd = *std::move(etcd);

  if (given.has_advertise_grpc()) {
    auto advertised = parse_named("advertise-grpc", given.advertise_grpc());
    if (!advertised) return std::unexpected(advertised.error());
    config.advertised_grpc = *std::move(advertised);
  }
  if (given.has_advertise_etcd()) {
    auto advertised = parse_named("advertise-etcd", given.advertise_etcd());
    if (!advertised) return std::unexpected(advertised.error());
    config.advertised_etcd = *std::move(advertised);
  }
  if (given.has_advertise_resp()) {
    auto advertised = parse_named("advertise-resp", given.advertise_resp());
    if (!advertised) return std::unexpected(advertised.error());
    config.advertised_resp = *std::move(advertised);
  }

  auto level = parse_log_level(given.has_log() ? given.log() : "info");
  if (!level) return std::unexpected(level.error());
  config.log = *level;
  const auto log_format = parse_log_format(given);
  if (!log_format) return std::unexpected(log_format.error());
  config.log_format = *log_format;
  const auto numbers = read_numbers(given, defaults);
  if (!numbers) return std::unexpected(numbers.error());
  config.numbers = *numbers;
  const std::string readmit = given.has_readmit() ? given.readmit() : "auto";
  if (readmit != "auto" && readmit != "manual")
    return std::unexpected(fmt::format("--readmit: invalid value '{}'; use auto or manual", readmit));
  config.readmit = readmit == "manual" ? Readmit::Manual : Readmit::Auto;
  if (given.has_resp_create()) config.resp_create = given.resp_create();
  config.resp_incr_keys = given.resp_incr_keys();
  const std::string confirm = given.has_confirm() ? given.confirm() : "moved";
  const auto known = std::ranges::find(kConfirms, confirm, &std::pair<std::string_view, Confirm>::first);
  if (known == kConfirms.end())
    return std::unexpected(fmt::format("--confirm: invalid value '{}'; use moved, always or never", confirm));
  config.confirm = known->second;
  auto tls = read_tls_options(given);
  if (!tls) return std::unexpected(tls.error());
  config.tls = *std::move(tls);
  if (given.has_init_user()) config.init_user = given.init_user();
  if (config.init_user.empty()) return std::unexpected("--init-user: the name is empty");
  // No cluster counts a node whose port is chosen at its start.
  config.forces_bootstrap = given.force_bootstrap() || (config.peer.port == 0 && is_on_loopback(config));
  const auto is_insecure = read_insecure(given);
  if (!is_insecure) return std::unexpected(is_insecure.error());
  config.is_insecure = *is_insecure;
  for (const std::string& hosts : given.allow_host()) {
    for (const auto part : std::views::split(hosts, ',')) {
      const std::string& host = config.allowed_hosts.emplace_back(part.begin(), part.end());
      if (host.empty() || host.find_first_of(":/* ") != std::string::npos)
        return std::unexpected(
            fmt::format("--allow-host: '{}' is not a host name; give it without a port", host));
    }
  }
  return config;
}

std::vector<FlagHelp> flags_of(const CLI::App& app) {
  std::vector<FlagHelp> flags;
  for (const CLI::Option* option : app.get_options())
    flags.push_back({.names = option->get_name(false, true),
                     .value_type = option->get_type_name(),
                     .description = option->get_description()});
  return flags;
}

}  // namespace

std::expected<std::map<NodeId, Address>, std::string> parse_members(const std::vector<std::string>& texts) {
  std::map<NodeId, Address> members;
  for (std::string_view rest : texts) {
    while (!rest.empty()) {
      const std::size_t comma = rest.find(',');
      const std::string_view one = rest.substr(0, comma);
      rest = comma == std::string_view::npos ? std::string_view{} : rest.substr(comma + 1);
      const std::size_t equals = one.find('=');
      if (equals == std::string_view::npos) {
        return std::unexpected(fmt::format("invalid member '{}'; use ID=HOST:PORT", one));
      }
      std::uint64_t id = 0;
      const auto [end, error] = std::from_chars(one.data(), one.data() + equals, id);
      if (error != std::errc{} || end != one.data() + equals || id == 0 || id > kIdMax) {
        return std::unexpected(
            fmt::format("invalid member '{}': the ID must be a number from 1 to {}", one, kIdMax));
      }
      auto address = parse_named("members", one.substr(equals + 1));
      if (!address) return std::unexpected(address.error());
      if (address->port == 0)
        return std::unexpected(fmt::format("invalid member '{}': the port must not be 0", one));
      for (const auto& [other, taken] : members) {
        if (taken == *address && other.value != id)
          return std::unexpected(fmt::format("members {} and {} have the same address", other.value, id));
      }
      if (!members.emplace(NodeId{id}, *std::move(address)).second) {
        return std::unexpected(fmt::format("member {} is listed twice", id));
      }
    }
  }
  if (members.size() > kMembersMax) {
    return std::unexpected(
        fmt::format("--members: {} members given, the maximum is {}", members.size(), kMembersMax));
  }
  return members;
}

std::expected<Config, Failure> read_config(int argc, const char* const* argv, const Numbers& defaults) {
  CLI::App app;
  ConfigFile flags;
  std::string file;
  app.set_help_flag("-h,--help", "print this text");
  app.set_version_flag("--version", std::string("pawld ") + program_version(), "print the version");
  app.add_option("--config", file,
                 "configuration file in protobuf text format, with fields named after these flags");
  bool is_dev = false;
  bool stops_on_eof = false;
  app.add_flag(
      "--dev", is_dev,
      "run a test server: in memory, on free ports of all protocols, which it prints as one JSON line");
  std::optional<std::string> dev_data;
  app.add_option("--dev-data", dev_data,
                 "with --dev: keep the data in this directory, so that a test can restart the server");
  app.add_flag("--stop-on-eof", stops_on_eof,
               "stop when standard input ends, as when the parent process dies");
  declare_flags(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(Failure{0, server_help(flags_of(app))});
  } catch (const CLI::CallForVersion& version) {
    return std::unexpected(Failure{0, version.what()});
  } catch (const CLI::ParseError& error) {
    return std::unexpected(
        Failure{kExitUsage, fmt::format("{}; pawld --help lists the flags", error.what())});
  }

  ConfigFile given;
  if (!file.empty()) {
    auto read = read_file(file);
    if (!read) return std::unexpected(read.error());
    given = *std::move(read);
  }
  if (!flags.members().empty()) given.clear_members();
  if (!flags.join().empty()) given.clear_join();
  given.MergeFrom(flags);
  if (dev_data && !is_dev) return std::unexpected(Failure{kExitUsage, "--dev-data requires --dev"});
  const auto completed = is_dev ? with_dev_defaults(given, dev_data) : given;
  if (!completed) return std::unexpected(Failure{kExitUsage, completed.error()});
  auto config = assemble(*completed, defaults);
  if (!config) return std::unexpected(Failure{file.empty() ? kExitUsage : kExitData, config.error()});
  config->is_dev = is_dev;
  config->stops_on_eof = stops_on_eof;
  return *std::move(config);
}

}  // namespace pawl::real
