#include "real/daemon.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <chrono>
#include <csignal>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "real/auth/policy_feed.h"
#include "real/backup/source.h"
#include "real/base/memory.h"
#include "real/base/progress.h"
#include "real/data_directory.h"
#include "real/edges/client_ports.h"
#include "real/edges/node_tls.h"
#include "real/edges/reserved_ports.h"
#include "real/healing/healer.h"
#include "real/healing/outvoted.h"
#include "real/healing/renewal.h"
#include "real/host/disk_quota.h"
#include "real/host/history_trimmer.h"
#include "real/host/host.h"
#include "real/net/listener.h"
#include "real/options/changes.h"
#include "real/options/exposure.h"
#include "real/peers/listen_address.h"
#include "real/peers/peers.h"
#include "real/shutdown.h"
#include "real/supervision.h"

namespace pawl::real {
namespace {

/// The disk failed: nothing that this process believes of it may be acted on, not even by destructors.
void stop_at_once(const Log& log, const Failure& failure) {
  log.error("exiting exit_code={} error={}", failure.exit_code, failure.what);
  flush_log();
  ::_exit(failure.exit_code);
}

using ReadAgain = std::function<std::expected<Config, Failure>()>;

/// Takes over what may change while the node runs, has it put into effect by `apply`, and says what may not.
void reload(Config& running, const std::expected<Config, Failure>& fresh, const std::function<void()>& apply,
            const Log& log) {
  if (!fresh)
    return log.error("configuration reload failed: keeping the current settings error={}",
                     fresh.error().what);
  const Changes changes = take_changes(running, *fresh);
  log.set_least(running.log);
  apply();
  log.info("configuration reloaded on SIGHUP changed={}", fmt::join(changes.taken, ", "));
  if (!changes.left.empty())
    log.warn("some configuration changes require a restart settings={}", fmt::join(changes.left, ", "));
}

/// How a node's life ends, if not by a failure.
enum class End : std::uint8_t { Left, GaveUpFolder };

std::expected<End, Failure> end_with_damage(const Folder& folder, const std::string& damage, const Log& log) {
  log.error("corruption detected: setting the data aside to rebuild from peers location={}", damage);
  if (const auto given_up = give_up(folder, damage); !given_up) return std::unexpected(given_up.error());
  return End::GaveUpFolder;
}

std::string obstacle_to_healing(const Folder& folder, const Config& config) {
  if (config.readmit == Readmit::Manual) return "the node runs with --readmit manual";
  // The others would wait for this very folder at their next start.
  if (config.confirm == Confirm::Always) return "the node runs with --confirm always";
  return obstacle_to_renewal(folder);
}

/// Who cannot start has no vote to lose, and asks nobody.
std::expected<End, Failure> heal_or_refuse(Failure failure, const Folder& folder, const Config& config,
                                           const Log& log) {
  if (failure.damage.empty()) return std::unexpected(std::move(failure));
  const std::string obstacle = obstacle_to_healing(folder, config);
  if (obstacle.empty()) return end_with_damage(folder, failure.damage, log);
  failure.what += fmt::format(". The node cannot rebuild from peers automatically because {}", obstacle);
  return std::unexpected(std::move(failure));
}

/// Of what the scrubber found: what a new folder is to heal.
std::string healable(const std::string& damage, const Folder& folder, const Config& config, const Log& log) {
  if (damage.empty()) return {};
  if (const std::string obstacle = obstacle_to_healing(folder, config); !obstacle.empty()) {
    log.warn("data directory is corrupt and cannot be rebuilt automatically reason={}", obstacle);
    return {};
  }
  log.warn("data directory is corrupt: rebuilding from peers once the cluster can spare this node");
  return damage;
}

/// One start of the node, until it stops. What a SIGHUP changes in `config` holds for the next one too.
class NodeRun {
 public:
  NodeRun(Config& config, const ReadAgain& read_again, const NodeTls& tls, const Log& log)
      : config_(config), read_again_(read_again), tls_(tls), log_(log) {}

  std::expected<End, Failure> run() {
    // Listening comes first, so that a port that is taken is found before a directory is made.
    const std::optional<identity::KnownCluster> stored = KeptCluster::read_stored(config_.data);
    const Address peer =
        config_.is_peer_given || !stored ? config_.peer : stored->addresses.at(stored->self.node);
    if (const auto closed = refuse_open_ports(config_, peer); !closed) return std::unexpected(closed.error());
    auto peer_socket =
        listen(loop_, peer_listen_address(peer, config_, stored), {.clients = "peers", .flag = "--peer"});
    if (!peer_socket) return std::unexpected(peer_socket.error());
    if (const auto bound = ports_.listen(loop_, [this] { return progress_.phase(); }); !bound)
      return std::unexpected(bound.error());
    if (const auto opened = directory_.open(); !opened) return std::unexpected(opened.error());

    // Rows are read by two threads, put together, and then take another form in the node.
    std::jthread giving_back = keep_giving_back_free_memory();
    auto boots = directory_.load(progress_, [this](const Failure& failure) {
      // A serving host first hands over what it leads.
      Host* host = serving_;
      host != nullptr ? host->fail(failure) : stop_at_once(log_, failure);
    });
    if (!boots) return heal_or_refuse(boots.error(), directory_.folder(), config_, log_);
    const auto options = directory_.prepare(*boots);
    if (!options) return std::unexpected(options.error());

    progress_.enter("starting the Raft groups");
    const HostSettings settings = host_settings(options->life);
    const auto failed = [this](const Failure& failure) { stop_at_once(log_, failure); };
    Host host(loop_, settings, *options, *std::move(boots), directory_.store(), log_, failed);
    giving_back.request_stop();
    progress_.finish();
    log_.info("server listens for peers address={}", text_of(local_address(*peer_socket)));
    Peers peers(loop_, settings, *std::move(peer_socket), log_, directory_.cluster(), host, failed, tls_);
    host.connect(peers);
    return serve(host, peers, options->retention);
  }

 private:
  HostSettings host_settings(std::uint64_t life) {
    const identity::KnownCluster& known = directory_.cluster().known();
    return {.cluster = config_.cluster,
            .self = config_.id,
            .members = known.addresses,
            .own_addresses = ports_.advertised_addresses(known.addresses.at(config_.id)),
            .life = life,
            .data_folder = directory_.folder().path(),
            .folder_is_current = [this] { directory_.confirm(); },
            .outvoted = [this](LogIndex index) { return mark_outvoted(directory_.folder(), index); },
            .init_user = config_.init_user,
            .is_insecure = config_.is_insecure,
            .readmits = config_.readmit == Readmit::Auto,
            .state_bytes_per_second = state_bytes_per_second()};
  }

  std::uint64_t state_bytes_per_second() const {
    return std::uint64_t{config_.numbers.state_mb_per_second} << 20U;
  }

  /// Starts what runs beside the node, and turns the loop until the node has stopped.
  std::expected<End, Failure> serve(Host& host, Peers& peers, const machine::Retention& retention) {
    Folder& folder = directory_.folder();
    RowStore& rows = directory_.store().rows();
    DiskQuota disk_quota(host, folder, rows.backend(), config_.numbers, log_);
    HistoryTrimmer history_trimmer(host, retention);
    if (serves_only_certificates(config_)) ports_.gateway().access().require_certificates();
    auth::PolicyFeed policy_feed(host, ports_.gateway().access(), directory_.cluster().known(), config_.data,
                                 log_);
    backup::Source backups(host, folder, rows, state_bytes_per_second(), log_);
    ports_.gateway().serve_backups(backups);
    ports_.attach(host);
    if (config_.is_insecure)
      log_.warn(
          "running with --insecure: without TLS and access control, anyone who reaches a port has every "
          "right");
    apply_limits(host);
    const auto certificates = watch_tls(tls_, config_);
    follow_hangups(hangups_, [&] {
      reload(config_, read_again_(), [&] { apply_limits(host); }, log_);
      if (certificates) certificates->reload(config_.tls->files);
    });
    host.when_it_can_serve([&] {
      ports_.serve(host, disk_quota.reclaimer());
      if (config_.is_dev) print_endpoints(ports_.endpoints());
    });
    peers.start();
    notify_started(log_);

    Shutdown shutdown(loop_, host, ports_, log_);
    follow_stop_signals(shutdown);
    // Without a delay, because the leader expects the node to be gone within Sparing::kLeavingMax.
    Healer healer(host, peers, [&] { shutdown.begin("rebuilding the corrupt data directory", Duration{}); });
    if (config_.readmit == Readmit::Auto) host.add(healer);
    const Scrubber scrubber(folder.log_path(), rows, directory_.texts(loop_), log_,
                            std::chrono::seconds(folder.is_in_memory() ? 0 : config_.numbers.scrub_seconds),
                            [&](Scrubber::Found found) {
                              found.what = healable(found.what, folder, config_, log_);
                              boost::asio::post(loop_, [&healer, found] { healer.take(found); });
                            });
    serving_ = &host;
    host.run();
    serving_ = nullptr;
    ports_.stop();
    directory_.record_stop();
    log_.info("shutdown complete");
    const KeptCluster& cluster = directory_.cluster();
    if (cluster.known().is_removed) return std::unexpected(cluster.failure_of(identity::Refusal::Removed));
    if (healer.left_for()) return end_with_damage(folder, *healer.left_for(), log_);
    return End::Left;
  }

  void apply_limits(Host& host) {
    ports_.apply_settings(directory_.cluster().known().addresses);
    host.wait_for_leaders(milliseconds(config_.numbers.ready_ms));
    host.set_slow_time(milliseconds(config_.numbers.slow_request_ms));
  }

  void follow_stop_signals(Shutdown& shutdown) {
    signals_.async_wait([this, &shutdown](const boost::system::error_code& error, int) {
      if (error) return;
      shutdown.begin("received SIGTERM or SIGINT", seconds(config_.numbers.drain_seconds));
      follow_stop_signals(shutdown);
    });
  }

  Config& config_;
  const ReadAgain& read_again_;
  const NodeTls& tls_;
  const Log& log_;
  boost::asio::io_context loop_{1};
  boost::asio::signal_set signals_{loop_, SIGTERM, SIGINT};
  boost::asio::signal_set hangups_{loop_, SIGHUP};
  ProgressReporter progress_{"opening the data directory",
                             [this](std::string_view phase, std::int64_t elapsed) {
                               log_.info("still starting phase={} elapsed_s={} resident_mb={}", phase,
                                         elapsed, resident_bytes() >> 20U);
                             }};
  ClientPorts ports_{config_, tls_, log_};
  std::atomic<Host*> serving_ = nullptr;
  DataDirectory directory_{config_, log_};
};

}  // namespace

std::expected<void, Failure> run_daemon(const Config& config, const ReadAgain& read_again, const Log& log) {
  give_back_free_memory_in_time();
  const ReservedPorts reserved(config);
  Config running = reserved.applied_to(config);
  const ReadAgain read_fresh = [&] {
    auto fresh = read_again();
    if (fresh) *fresh = reserved.applied_to(*fresh);
    return fresh;
  };
  const auto tls = start_tls(config, log);
  if (!tls) return std::unexpected(tls.error());
  // Signals mean the same between two lives as within one.
  boost::asio::io_context between(1);
  const boost::asio::signal_set hangups(between, SIGHUP);
  boost::asio::signal_set signals(between, SIGTERM, SIGINT);
  bool is_asked_to_stop = false;
  signals.async_wait([&](const boost::system::error_code&, int) { is_asked_to_stop = true; });
  while (!is_asked_to_stop) {
    const auto end = NodeRun(running, read_fresh, *tls, log).run();
    if (!end) return std::unexpected(end.error());
    if (*end == End::Left) break;
    between.poll();
  }
  return {};
}

}  // namespace pawl::real
