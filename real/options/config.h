#pragma once
// What a node is told at its start: by flags, by a file (config.proto), by neither. It owns no resource and
// opens nothing but the file.

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/base/log.h"
#include "real/base/storage_kind.h"
#include "real/options/numbers.h"
#include "real/tls/options.h"

namespace pawl::real {

/// What a Redis client gets that does not say what it is, from a node that does not lead.
enum class RespMode : std::uint8_t {
  Proxy,    ///< its requests are brought to the leader
  Cluster,  ///< it is told where the leader is (MOVED)
};

/// When a start asks all others how far they are, before this member votes.
enum class Confirm : std::uint8_t {
  Moved,   ///< if the folder is not where it was (real/disk/folder_marks.h)
  Always,  ///< also where whole disks may be set back
  Never,   ///< the operator knows that no newer copy has run
};

/// Who takes a member in again that comes back with an empty folder.
enum class Readmit : std::uint8_t {
  Auto,    ///< the leader
  Manual,  ///< a person, who removes and adds it
};

/// Stands for --insecure.
inline constexpr const char* kInsecureVariable = "PAWLD_INSECURE";

struct Config {
  /// The data folder. With StorageKind::Memory it is empty unless --data is given.
  std::string data = "./pawl-data";
  StorageKind storage = StorageKind::RocksDb;
  NodeId id{1};
  ClusterId cluster{1};
  /// Where to listen for peers. If neither this nor the members were given, it is where the folder says that
  /// this node is reached.
  Address peer;
  bool is_peer_given = false;
  /// Where to listen for clients; none: that protocol is not served.
  std::optional<Address> grpc;
  std::optional<Address> resp;
  std::optional<Address> http;
  std::optional<Address> rest;
  std::optional<Address> etcd;
  RespMode resp_mode = RespMode::Proxy;
  /// Where clients elsewhere find them, if it was said.
  std::optional<Address> advertised_grpc;
  std::optional<Address> advertised_resp;
  std::optional<Address> advertised_etcd;
  /// Every member with the address under which the others reach it; this node among them. Empty if none were
  /// given.
  std::map<NodeId, Address> members;
  /// Members whom a new folder asks for its cluster. Then `peer` and `id` were given, and `members` is empty.
  std::vector<Address> join;
  /// Whether a new folder without `members` and `join` is a cluster of its own. Not if it was given a number
  /// among members, or an address for them: that is how a wiped node looks whose later starts needed no more.
  bool may_begin_alone = true;
  bool forces_addresses = false;
  /// As identity::Bootstrap::Allowed.
  bool forces_bootstrap = false;
  /// How many a new cluster is to have, if it was said.
  std::optional<std::uint64_t> groups;
  /// Empty: none.
  std::string zone;
  Readmit readmit = Readmit::Auto;
  /// Whether INCR makes a name that is not there.
  bool resp_create = true;
  bool resp_incr_keys = false;
  Confirm confirm = Confirm::Moved;
  LogLevel log = LogLevel::Info;
  LogFormat log_format = LogFormat::Text;
  std::optional<tls::Options> tls;
  /// With TLS, only this user's `pawl init` creates a cluster.
  std::string init_user = "admin";
  /// See exposure.h.
  bool is_insecure = false;
  std::vector<std::string> allowed_hosts;
  Numbers numbers;
  /// --dev: a test server, which prints its endpoints when it is ready.
  bool is_dev = false;
  bool stops_on_eof = false;
  bool operator==(const Config&) const = default;
};

/// Reads "ID=HOST:PORT" texts, each of which may hold several, joined by commas. The error names the one that
/// is none.
std::expected<std::map<NodeId, Address>, std::string> parse_members(const std::vector<std::string>& texts);

/// Reads the command line, and the file that it may name. A request for help is a Failure with exit code 0
/// whose text is the help. `defaults` holds the limits that neither of them sets.
std::expected<Config, Failure> read_config(int argc, const char* const* argv, const Numbers& defaults = {});

}  // namespace pawl::real
