#include "real/options/flags.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "real/options/numbers.h"

namespace pawl::real {

const google::protobuf::FieldDescriptor* field_of(std::string_view flag) {
  std::string name(flag);
  std::ranges::replace(name, '-', '_');
  return ConfigFile::descriptor()->FindFieldByName(name);
}

void declare_flags(CLI::App& app, ConfigFile& to) {
  const auto text = [&](const std::string& name, const std::string& about) {
    const auto set = [&to, name](const std::string& it) {
      to.GetReflection()->SetString(&to, field_of(name), it);
    };
    app.add_option_function<std::string>("--" + name, set, about);
  };
  const auto texts = [&](const std::string& name, const std::string& about) {
    const auto set = [&to, name](const std::vector<std::string>& all) {
      for (const std::string& it : all) to.GetReflection()->AddString(&to, field_of(name), it);
    };
    app.add_option_function<std::vector<std::string>>("--" + name, set, about)->allow_extra_args(false);
  };
  const auto yes_no = [&](const std::string& name, const std::string& about) {
    const auto set = [&to, name](bool it) { to.GetReflection()->SetBool(&to, field_of(name), it); };
    app.add_option_function<bool>("--" + name, set, "yes or no: " + about)
        ->check([](const std::string& word) { return std::string(word.empty() ? "use yes or no" : ""); });
  };
  text("data", "data directory [./pawl-data]");
  text("storage", "storage back end: rocksdb, sqlite, or memory, which writes no file [rocksdb]");
  app.add_option_function<std::uint64_t>(
      "--id", [&to](std::uint64_t it) { to.set_id(it); }, "node ID, unique within the cluster [1]");
  text("peer",
       "HOST:PORT to listen on for peers; a name that resolves to loopback means all addresses if the other "
       "nodes are elsewhere [this node's member address]");
  text("grpc", "HOST:PORT for gRPC clients, or off [127.0.0.1:7420]");
  text("resp", "HOST:PORT for Redis clients, or off [127.0.0.1:7422]");
  text("resp-mode",
       "how a follower handles Redis requests: proxy forwards them to the leader, cluster replies MOVED "
       "[proxy]");
  yes_no("resp-create", "whether INCR creates a missing sequence, as Redis does [yes]");
  yes_no("resp-incr-keys", "whether INCR creates a key, which DECR and SET accept, and not a sequence [no]");
  text("rest", "HOST:PORT for REST clients, or off [127.0.0.1:7424, but off if --grpc is given]");
  text("etcd", "HOST:PORT for etcd v3 clients (gRPC and JSON), or off [off]");
  text("http", "HOST:PORT for /livez, /readyz and /metrics (Prometheus), or off [off]");
  for (const auto& [port, title] : {std::pair{"grpc", "gRPC"}, {"resp", "Redis"}, {"etcd", "etcd"}})
    text(fmt::format("advertise-{}", port),
         fmt::format("{} HOST:PORT to advertise to clients [the --{} address, with this member's host in "
                     "place of a wildcard]",
                     title, port));
  texts("members",
        "1=HOST:PORT,2=HOST:PORT,...: initial members of a new cluster; beyond loopback, `pawl init` creates "
        "it");
  texts("join",
        "HOST:PORT,...: peer addresses of an existing cluster to join with an empty data directory; then run "
        "`pawl member add`");
  app.add_flag_callback(
      "--force-addresses", [&to] { to.set_force_addresses(true); },
      "replace the stored peer addresses with those in --members, to repair a wrong `pawl member "
      "set-address`");
  app.add_flag_callback(
      "--alone", [&to] { to.set_alone(true); },
      "bootstrap a single-node cluster in an empty data directory, even with --id or --peer");
  app.add_flag_callback(
      "--force-bootstrap", [&to] { to.set_force_bootstrap(true); },
      "for a cluster that is thrown away: bootstrap whenever the data directory is empty, without `pawl "
      "init` "
      "and even if members of an earlier cluster call this node");
  text("readmit",
       "how a member that returns with an empty data directory is readmitted: auto (by the leader; a corrupt "
       "data directory is also set aside and rebuilt from peers) or manual (with `pawl member remove` and "
       "`pawl member add`) [auto]");
  text("confirm",
       "when a starting node checks its log against all other members before it votes: moved (if its data "
       "directory was moved or restored), always (use if whole disks can be rolled back) or never (for one "
       "start, if no newer copy of the data has ever run; a one-node cluster needs it after a move) [moved]");
  text("tls-cert", "this node's certificate (PEM); enables TLS on all ports; reloaded when it changes");
  text("tls-key", "private key of the certificate (PEM)");
  text("tls-ca", "CAs that sign node and client certificates (PEM)");
  text("tls-mode",
       "to move a running cluster to TLS: allow (also accept plain text, and connect without TLS), then "
       "prefer (connect with TLS), then require [require]");
  text("tls-client-cert", "whether clients need a certificate: optional or require [optional]");
  text("init-user",
       "with TLS, the user whose client certificate `pawl init` needs to create a cluster [admin]");
  app.add_flag_callback(
      "--insecure", [&to] { to.set_insecure(true); },
      "let ports beyond loopback serve plain text, and clients without a certificate while access control is "
      "off; also set by PAWLD_INSECURE=1");
  texts("allow-host",
        "NAME,...: further names in the Host header that the REST and etcd ports accept while they need no "
        "login "
        "[IP addresses, localhost, and the members' and advertised names]");
  text("log", "log level: debug, info, warn or error [info]");
  text("log-format", "log format: text, or json for one object per line [text]");
  app.add_option_function<std::uint64_t>(
      "--cluster", [&to](std::uint64_t it) { to.set_cluster(it); },
      "cluster ID; nodes with different cluster IDs reject each other [1]");
  app.add_option_function<std::uint64_t>(
      "--groups", [&to](std::uint64_t it) { to.set_groups(it); },
      "number of Raft groups in a new cluster; must match on all initial members, and only `pawld recover` "
      "or `pawld restore` changes it later [1, or 16 for more than five initial members]");
  text("zone",
       "the failure zone of this node, such as a rack or an availability zone; replicas are placed so that "
       "losing one zone leaves each group a majority [none]");
  for (const NumberOption& option : kNumberOptions) {
    const auto set = [&to, name = option.name](std::uint32_t it) {
      to.GetReflection()->SetUInt32(&to, field_of(name), it);
    };
    const std::string help =
        fmt::format("{} ({} to {}{}) [{}]", option.about, option.min, option.max,
                    option.holds == Holds::AtOnce ? ", reloads" : "", Numbers{}.*option.value);
    app.add_option_function<std::uint32_t>(fmt::format("--{}", option.name), set, help);
  }
  // The parser would read a leading zero as octal.
  const auto strip_zeros = [](std::string word) {
    return word.erase(
        0, std::min(word.find_first_not_of('0'), word.find_first_of("xX") == 1 ? 0 : word.size() - 1));
  };
  for (CLI::Option* option : app.get_options())
    if (option->get_type_name() == "UINT") option->transform(strip_zeros);
}

}  // namespace pawl::real
