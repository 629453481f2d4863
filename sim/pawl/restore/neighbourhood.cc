#include "sim/pawl/restore/neighbourhood.h"

#include <fmt/format.h>

#include <array>
#include <set>
#include <utility>

namespace pawl::sim {
namespace {

constexpr Duration kNeighbourStep = milliseconds(250);
constexpr std::array<const char*, Neighbourhood::kSpellings> kHostPrefixes{"10.0.0.", "m", "server-"};

/// Machines have one digit.
std::uint64_t machine_named(const std::string& host) { return static_cast<std::uint64_t>(host.back() - '0'); }

std::uint64_t machine_called(const identity::TakeoverLink& link) {
  return machine_named(parse_address(link.to).value().host);
}

std::string number_of_machine(std::uint64_t machine) { return Neighbourhood::address_of(machine, 0).host; }

}  // namespace

Address Neighbourhood::address_of(std::uint64_t machine, std::uint64_t spelling) {
  return {fmt::format("{}{}", kHostPrefixes.at(spelling), machine), 7421};
}

void Neighbourhood::start(std::uint64_t machine, Setup setup) {
  stop(machine);
  wire::Greeting own;
  own.life = ++lives_;
  own.levels.supported = kSupportedLevel;
  identity::Acquaintances others(identity::Membership(setup.known, setup.bootstrap), own, std::nullopt);
  if (setup.members) others.follow(*setup.members, {.since = LogIndex{1}, .members = *setup.members});
  processes_.emplace(machine,
                     Process{.setup = std::move(setup), .others = std::move(others), .started_at = now_});
}

void Neighbourhood::stop(std::uint64_t machine) {
  if (processes_.contains(machine)) disconnect(machine);
  processes_.erase(machine);
}

void Neighbourhood::restart(std::uint64_t machine) {
  Setup setup = processes_.at(machine).setup;
  setup.known = processes_.at(machine).others.membership().known();
  start(machine, std::move(setup));
}

void Neighbourhood::set_state(std::uint64_t machine, State state) {
  processes_.at(machine).state = state;
  if (state == State::Isolated) disconnect(machine);
}

bool Neighbourhood::initialize(std::uint64_t machine, bool is_forced, const std::string& admin) {
  return processes_.at(machine).others.initialize(is_forced, admin).has_value();
}

std::expected<void, identity::TakeoverRefusal> Neighbourhood::take_over(
    std::uint64_t machine, const identity::TakeoverOrder& order) {
  return processes_.at(machine).others.take_over(order, Instant{} + now_);
}

void Neighbourhood::disconnect(std::uint64_t machine) {
  for (auto& [other, process] : processes_)
    for (auto& [purpose, link] : process.takeover_links)
      if (other == machine || machine_called(purpose) == machine) close(machine_called(purpose), link);
  for (auto& [target, link] : processes_.at(machine).links) close(target, link);
  for (auto& [other, process] : processes_)
    if (const auto link = process.links.find(machine); link != process.links.end())
      close(machine, link->second);
}

const identity::Acquaintances* Neighbourhood::at(std::uint64_t machine) const {
  const auto found = processes_.find(machine);
  return found == processes_.end() || found->second.others.refusal() ? nullptr : &found->second.others;
}

std::string Neighbourhood::run(Duration duration, const std::function<std::string()>& check) {
  for (const Duration until = now_ + duration; now_ < until;) {
    now_ = now_ + kNeighbourStep;
    for (auto& [machine, process] : processes_) {
      if (process.others.refusal() || process.state != State::Running) continue;
      for (const auto& [node, address] : process.others.links()) call(machine, process, node, address);
      call_for_takeover(machine, process);
    }
    for (auto& [machine, process] : processes_) {
      if (process.others.refusal() || process.state == State::Paused) continue;
      for (const std::string& host : process.others.hosts_to_resolve())
        process.others.resolved(host, {number_of_machine(machine_named(host))});
      if (const auto time = process.others.listening(); time && now_ >= process.started_at + *time)
        process.others.end_listening();
    }
    if (std::string fault = check(); !fault.empty()) return fault;
  }
  return {};
}

void Neighbourhood::call(std::uint64_t machine, Process& process, NodeId node, const Address& address) {
  const std::uint64_t target = machine_named(address.host);
  Link& link = process.links[target];
  if (!is_due(link)) return;
  // Every other machine without a process is switched off, and stays silent.
  if (at(target) == nullptr) return target % 2 == 0 ? process.others.refused_at(node) : void();
  if (processes_.at(target).state == State::Running)
    greet(machine, target, link, process.others.greeting_to(node));
}

void Neighbourhood::call_for_takeover(std::uint64_t machine, Process& process) {
  const std::set<identity::TakeoverLink> wanted = process.others.takeover_links();
  for (auto& [purpose, link] : process.takeover_links)
    if (!wanted.contains(purpose)) close(machine_called(purpose), link);
  std::erase_if(process.takeover_links, [&](const auto& it) { return !wanted.contains(it.first); });
  for (const identity::TakeoverLink& purpose : wanted) {
    const std::uint64_t target = machine_called(purpose);
    Link& link = process.takeover_links[purpose];
    if (!is_due(link) || at(target) == nullptr || processes_.at(target).state == State::Isolated) continue;
    // The machine of a paused process still accepts connections.
    process.others.connected(purpose);
    if (processes_.at(target).state == State::Running)
      greet(machine, target, link, process.others.greeting_on(purpose));
  }
}

bool Neighbourhood::is_due(Link& link) {
  if (link.pause == Duration{}) {
    const Duration longest = identity::kReconnectPauseMax + identity::kConnectTimeMax;
    const auto steps = static_cast<std::uint64_t>(longest.ns / kNeighbourStep.ns);
    link.pause = kNeighbourStep * static_cast<std::int64_t>(1 + choices_->choose("restore.pause", steps));
  }
  if (link.connection == identity::Connection{} && now_ < link.next_attempt) return false;
  link.next_attempt = now_ + link.pause;
  return true;
}

void Neighbourhood::greet(std::uint64_t machine, std::uint64_t target, Link& link,
                          const wire::Greeting& greeting) {
  const bool is_open = link.connection != identity::Connection{};
  if (is_open && greeting == link.told) return;
  if (!is_open) link.connection = last_connection_ = last_connection_.next();
  link.told = greeting;
  if (!processes_.at(target).others.greeted(link.connection, greeting, number_of_machine(machine)))
    close(target, link);
}

void Neighbourhood::close(std::uint64_t target, Link& link) {
  const identity::Connection connection = std::exchange(link.connection, {});
  link.next_attempt = now_ + link.pause;
  if (const auto it = processes_.find(target); it != processes_.end()) it->second.others.ended(connection);
}

}  // namespace pawl::sim
