#pragma once
// A site: machines with folders and command lines, and somebody who looks after them. Where sim/pawl/system.h
// begins with a cluster that there is and looks into its nodes, this system begins with empty disks, and is
// judged from outside: whoever is started, wiped, copied or mistyped, there is one cluster, it counts on, and
// no sound member is lost to it.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/pawl/site/level_oracle.h"
#include "sim/pawl/site/machine.h"
#include "sim/run/plain_system.h"

namespace pawl::sim {

class SiteOracles;

struct Site : PlainSystem<Site> {
  using Node = Machine;
  using Message = Packet;
  using Write = SiteWrite;
  using Image = SiteFolder;
  using Lookup = node::ReadRows;
  using Found = node::RowsRead;
  /// For the next number of a sequence, under a key.
  using Request = machine::Request;
  using Reply = machine::Outcome;
  using Oracles = SiteOracles;

  static std::span<const PlainKnob> knobs();
  static std::span<const OracleRule> rules();

  static SiteFolder first_folder(const Plan& plan);
  static SiteFolder empty_folder(const Plan& plan, HostId host, std::uint64_t life);
  /// Whether the cluster serves on without any one of these folders: as its leader sees it, or whoever leads.
  static bool bears_a_loss(const Machine& leader, std::span<const SiteFolder* const> folders);
  static bool bears_a_loss(std::span<const SiteFolder* const> folders);
  static bool is_spare(const Plan& plan, HostId host) { return sim::is_spare(plan, host); }

  static Machine boot(const Boot<Site>& boot, Choices& choices) { return {boot, choices}; }
  static std::optional<Exit> exit_of(const Machine& machine) { return machine.exit(); }
  static Standing standing(const Machine& machine);
  static std::optional<Digest> settled(const Machine& machine);
  static Digest fingerprint(const Machine& machine);

  static std::span<const PlainScript<Site>> scripts();
  static void probe(Session& me);
  static void read_all(Session& me);
  static std::string judge(const History& history, const Oracles& oracles, const Plan& plan,
                           Findings& findings, std::vector<Figure>& figures);

  // words.cc
  static Vocabulary vocabulary();
  static StepTold told(const Machine& machine);
  static std::uint8_t kind_of(const Packet& packet);
  static std::string words_of(const Packet& packet);
  static std::string words_of(const SiteWrite& write);
  static std::string words_of(const Request& request);
  static std::string words_of(const Reply& reply);
};

class SiteOracles : public PlainOracles<Site> {
 public:
  using PlainOracles::PlainOracles;

  void booted(HostId host, std::uint64_t life, const Machine& machine, const SiteFolder& folder);
  void stepped(const StepSeen<Site>& step);
  void leaving(HostId, const Send<Site>&, const SiteFolder& folder) { levels_.observe(folder); }

 private:
  LevelOracle levels_;
  bool is_ordered_ = false;
  /// Of the cluster that began first.
  std::vector<birth::Incarnation> founders_;
  /// By group and term: which start of which machine led.
  std::map<std::pair<GroupId, Term>, std::pair<HostId, std::uint64_t>> leaders_;
  /// Whether the machine runs its own node, on the newest folder that it has had, by the right command line.
  std::map<HostId, bool> is_sound_;
};

/// The word that people know it by.
std::string_view name_of(identity::Refusal refusal);

}  // namespace pawl::sim
