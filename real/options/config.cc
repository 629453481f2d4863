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
#include <cstring>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "real/base/defaults.h"
#include "real/options/config.pb.h"

namespace pawl::real {
namespace {

/// Node ids and cluster ids are small numbers that people give; this is far above any.
constexpr std::uint64_t kIdMax = 1'000'000'000;
constexpr std::size_t kMembersMax = kNodesMax;

/// The first thing that the parser found wrong in a file, as "FILE:LINE:COLUMN: what".
class FirstError : public google::protobuf::io::ErrorCollector {
 public:
  explicit FirstError(std::string file) : file_(std::move(file)) {}
  void AddError(int line, google::protobuf::io::ColumnNumber column, const std::string& message) override {
    const char* advice = message.contains("boolean") ? " Write true or false." : "";
    if (text_.empty()) text_ = fmt::format("{}:{}:{}: {}{}", file_, line + 1, column + 1, message, advice);
  }
  void AddWarning(int line, google::protobuf::io::ColumnNumber column, const std::string& message) override {
    AddError(line, column, message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string file_;
  std::string text_;
};

std::expected<ConfigFile, Failure> read_file(const std::string& path) {
  const auto cannot = [&](std::string_view verb, int why) {
    return std::unexpected(Failure{
        kExitData, fmt::format("cannot {} the configuration {}: {}", verb, path, std::strerror(why))});
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return cannot("open", errno);
  google::protobuf::io::FileInputStream stream(file);
  stream.SetCloseOnDelete(true);
  FirstError error(path);
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&error);
  ConfigFile read;
  const bool is_sound = parser.Parse(&stream, &read) && error.text().empty();
  // A folder opens, and reads like an empty file but for this.
  if (stream.GetErrno() != 0) return cannot("read", stream.GetErrno());
  if (!is_sound) {
    return std::unexpected(Failure{kExitData, fmt::format("the configuration is damaged: {}",
                                                          error.text().empty() ? path : error.text())});
  }
  return read;
}

/// The address that the flag or field `name` gives.
std::expected<Address, std::string> parse_named(std::string_view name, std::string_view text) {
  auto address = parse_address(text);
  if (!address) return std::unexpected(fmt::format("{}: {}", name, address.error()));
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
      if (address->port == 0) return std::unexpected("join: the port of a member must not be 0");
      doors.push_back(*std::move(address));
      rest = comma == std::string_view::npos ? std::string_view{} : rest.substr(comma + 1);
    }
  }
  if (doors.size() > kMembersMax) return std::unexpected("join: so many members no cluster has");
  return doors;
}

/// Nobody could answer a node that does not say where, and nobody else may have its number.
std::expected<void, std::string> check_join(const ConfigFile& given, const Config& config) {
  if (config.join.empty()) return {};
  if (!config.members.empty())
    return std::unexpected("--members founds a cluster and --join looks for one: give one of them");
  if (!given.has_id()) return std::unexpected("--join needs --id: a number that no member has");
  if (!given.has_peer() || config.peer.port == 0)
    return std::unexpected("--join needs --peer HOST:PORT, where the members will find this node");
  return {};
}

/// The texts together mean a configuration, or they do not.
constexpr std::array<std::pair<std::string_view, Confirm>, 3> kConfirms{
    {{"moved", Confirm::Moved}, {"always", Confirm::Always}, {"never", Confirm::Never}}};

std::expected<Config, std::string> assemble(const ConfigFile& given) {
  Config config;
  if (given.has_data()) config.data = given.data();
  if (config.data.empty()) return std::unexpected("the data folder's name is empty");
  if (given.has_id()) config.id = NodeId{given.id()};
  if (given.has_cluster()) config.cluster = ClusterId{given.cluster()};
  if (config.id.value == 0 || config.id.value > kIdMax || config.cluster.value == 0 ||
      config.cluster.value > kIdMax) {
    return std::unexpected(fmt::format("the id and the cluster must be numbers from 1 to {}", kIdMax));
  }

  auto members = parse_members({given.members().begin(), given.members().end()});
  if (!members) return std::unexpected(members.error());
  config.members = *std::move(members);
  const auto self = config.members.find(config.id);
  if (!config.members.empty() && self == config.members.end()) {
    return std::unexpected(fmt::format("this node's id {} is not among the members", config.id.value));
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

  auto grpc = parse_edge("grpc", given.has_grpc() ? given.grpc() : kDefaultGrpcAddress);
  if (!grpc) return std::unexpected(grpc.error());
  config.grpc = *std::move(grpc);
  auto resp = parse_edge("resp", given.has_resp() ? given.resp() : kDefaultRespAddress);
  if (!resp) return std::unexpected(resp.error());
  config.resp = *std::move(resp);

  const std::string mode = given.has_resp_mode() ? given.resp_mode() : "proxy";
  if (mode != "proxy" && mode != "cluster")
    return std::unexpected(fmt::format("resp-mode: '{}' is none; write proxy or cluster", mode));
  config.resp_mode = mode == "cluster" ? RespMode::Cluster : RespMode::Proxy;

  auto http = parse_edge("http", given.has_http() ? given.http() : "off");
  if (!http) return std::unexpected(http.error());
  config.http = *std::move(http);

  if (given.has_advertise_grpc()) {
    auto advertised = parse_named("advertise-grpc", given.advertise_grpc());
    if (!advertised) return std::unexpected(advertised.error());
    config.advertised_grpc = *std::move(advertised);
  }
  if (given.has_advertise_resp()) {
    auto advertised = parse_named("advertise-resp", given.advertise_resp());
    if (!advertised) return std::unexpected(advertised.error());
    config.advertised_resp = *std::move(advertised);
  }

  auto level = parse_log_level(given.has_log() ? given.log() : "info");
  if (!level) return std::unexpected(level.error());
  config.log = *level;
  if (given.has_scrub_seconds()) config.scrub_seconds = given.scrub_seconds();
  if (given.has_quota_mb()) config.quota_mb = given.quota_mb();
  if (config.quota_mb == 0) return std::unexpected("quota-mb: at least 1, or nothing could be made");
  if (given.has_resp_create()) config.resp_create = given.resp_create();
  const std::string confirm = given.has_confirm() ? given.confirm() : "moved";
  const auto known = std::ranges::find(kConfirms, confirm, &std::pair<std::string_view, Confirm>::first);
  if (known == kConfirms.end())
    return std::unexpected(fmt::format("confirm: '{}' is none; write moved, always or never", confirm));
  config.confirm = known->second;
  return config;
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
        return std::unexpected(fmt::format("'{}' is no member; write ID=HOST:PORT", one));
      }
      std::uint64_t id = 0;
      const auto [end, error] = std::from_chars(one.data(), one.data() + equals, id);
      if (error != std::errc{} || end != one.data() + equals || id == 0 || id > kIdMax) {
        return std::unexpected(
            fmt::format("'{}' is no member: its id must be a number from 1 to {}", one, kIdMax));
      }
      auto address = parse_named("members", one.substr(equals + 1));
      if (!address) return std::unexpected(address.error());
      if (address->port == 0)
        return std::unexpected(fmt::format("'{}' is no member: its port must not be 0", one));
      for (const auto& [other, taken] : members) {
        if (taken == *address && other.value != id)
          return std::unexpected(fmt::format("members {} and {} have the same address", other.value, id));
      }
      if (!members.emplace(NodeId{id}, *std::move(address)).second) {
        return std::unexpected(fmt::format("member {} is named twice", id));
      }
    }
  }
  if (members.size() > kMembersMax) {
    return std::unexpected(
        fmt::format("{} members are too many; at most {} can vote", members.size(), kMembersMax));
  }
  return members;
}

std::expected<Config, Failure> read_config(int argc, const char* const* argv) {
  CLI::App app{"pawld: one node of a replicated sequencer. Without flags it is a whole cluster of one."};
  ConfigFile flags;
  std::string file;
  std::vector<std::string> members;
  std::uint64_t id = 0;
  std::uint64_t cluster = 0;
  app.set_version_flag("--version", "pawld " PAWL_VERSION);
  app.add_option("--config", file, "a file in protobuf text with fields named like these flags");
  app.footer(
      "Of a node that does not run: `pawld inspect FOLDER` checks its data, `pawld recover` begins anew with "
      "what is "
      "left of a cluster.");
  app.add_option("--data", *flags.mutable_data(), "the data folder [./pawl-data]");
  auto* id_option = app.add_option("--id", id, "this node's number among the members [1]");
  app.add_option("--peer", *flags.mutable_peer(),
                 "HOST:PORT to listen on for the other members [its member address]");
  app.add_option("--grpc", *flags.mutable_grpc(), "HOST:PORT for gRPC clients, or off [127.0.0.1:7420]");
  app.add_option("--resp", *flags.mutable_resp(), "HOST:PORT for Redis clients, or off [127.0.0.1:7422]");
  app.add_option(
      "--resp-mode", *flags.mutable_resp_mode(),
      "for Redis clients of a node that does not lead: proxy brings requests to the leader, cluster "
      "answers MOVED [proxy]");
  app.add_option("--http", *flags.mutable_http(),
                 "HOST:PORT for /livez, /readyz and /metrics (Prometheus), or off [off]");
  app.add_option("--advertise-grpc", *flags.mutable_advertise_grpc(),
                 "HOST:PORT where clients elsewhere find --grpc [where it listens, or this member's host]");
  app.add_option("--advertise-resp", *flags.mutable_advertise_resp(), "the same for --resp");
  app.add_option("--members", members,
                 "1=HOST:PORT,2=HOST:PORT,... whom a new folder founds a cluster with [this node alone]")
      ->allow_extra_args(false);
  std::vector<std::string> join;
  app.add_option(
         "--join", join,
         "HOST:PORT,... of members that there are: a new folder asks them for their cluster (pawl member add "
         "takes it in)")
      ->allow_extra_args(false);
  std::uint32_t scrub_seconds = 0;
  auto* scrub_option = app.add_option("--scrub-seconds", scrub_seconds,
                                      "how often all that lies on the disk is read again, 0: never [3600]");
  std::uint32_t quota_mb = 0;
  auto* quota_option =
      app.add_option("--quota-mb", quota_mb,
                     "megabytes of memory that sequences may take, and locks a quarter of it; what "
                     "would need more is refused [1024]");
  bool resp_create = true;
  auto* create_option =
      app.add_option("--resp-create", resp_create,
                     "yes or no: whether INCR makes a name that is not there, as Redis does [yes]")
          ->check([](const std::string& word) { return std::string(word.empty() ? "write yes or no" : ""); });
  app.add_option("--confirm", *flags.mutable_confirm(),
                 "when a start asks all other members how far they are before this one votes: moved, if its "
                 "folder is not where it was; always, where whole disks may be set back; never, if you know "
                 "that no newer copy has run [moved]");
  app.add_option("--log", *flags.mutable_log(), "debug, info, warn or error [info]");
  auto* cluster_option =
      app.add_option("--cluster", cluster, "the cluster's number; no two clusters mix [1]");
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(Failure{0, app.help()});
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
  if (app.count("--data") > 0) given.set_data(flags.data());
  if (id_option->count() > 0) given.set_id(id);
  if (app.count("--peer") > 0) given.set_peer(flags.peer());
  if (app.count("--grpc") > 0) given.set_grpc(flags.grpc());
  if (app.count("--resp") > 0) given.set_resp(flags.resp());
  if (app.count("--resp-mode") > 0) given.set_resp_mode(flags.resp_mode());
  if (app.count("--http") > 0) given.set_http(flags.http());
  if (app.count("--advertise-grpc") > 0) given.set_advertise_grpc(flags.advertise_grpc());
  if (app.count("--advertise-resp") > 0) given.set_advertise_resp(flags.advertise_resp());
  if (app.count("--members") > 0) given.mutable_members()->Assign(members.begin(), members.end());
  if (app.count("--join") > 0) given.mutable_join()->Assign(join.begin(), join.end());
  if (app.count("--confirm") > 0) given.set_confirm(flags.confirm());
  if (app.count("--log") > 0) given.set_log(flags.log());
  if (cluster_option->count() > 0) given.set_cluster(cluster);
  if (scrub_option->count() > 0) given.set_scrub_seconds(scrub_seconds);
  if (quota_option->count() > 0) given.set_quota_mb(quota_mb);
  if (create_option->count() > 0) given.set_resp_create(resp_create);
  auto config = assemble(given);
  if (!config) return std::unexpected(Failure{file.empty() ? kExitUsage : kExitData, config.error()});
  return *std::move(config);
}

}  // namespace pawl::real
