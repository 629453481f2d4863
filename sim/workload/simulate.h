#pragma once
// A complete simulator from one node class and a ready-made workload (docs/simulator/own-system.md):
//
//   int main(int argc, char** argv) { return simulate<Workload::Register, MyNode>(argc, argv); }

#include <array>
#include <string>
#include <vector>

#include "sim/cli/plain_program.h"
#include "sim/workload/client.h"
#include "sim/workload/history.h"
#include "sim/workload/node_driver.h"

namespace pawl::sim {

template <Workload kWorkload, class UserNode>
struct WorkloadSystem : PlainSystem<WorkloadSystem<kWorkload, UserNode>> {
  struct Image {
    typename UserNode::NodeDisk state{};
    void apply(Image&& newer) { state = std::move(newer.state); }
  };
  using Node = NodeDriver<WorkloadSystem, UserNode>;
  using Message = typename UserNode::NodeMessage;
  using Write = Image;
  using Request = Operation;
  using Reply = Response;
  using History = WorkloadHistory<kWorkload>;
  using Session = PlainSession<WorkloadSystem>;
  using Client = WorkloadClient<WorkloadSystem, kWorkload>;

  static Node boot(const Boot<WorkloadSystem>& boot, Choices&) { return Node(boot); }
  static Standing standing(const Node& node) { return node.standing(); }
  /// Replicas need not converge: the final reads check what each of them serves.
  static std::optional<Digest> settled(const Node&) { return Digest{}; }
  static Digest fingerprint(const Node& node) { return node.fingerprint(); }

  static std::span<const PlainKnob> knobs() {
    static const std::vector<PlainKnob> all = [] {
      std::vector<PlainKnob> list{kRequestTimeoutKnob};
      if constexpr (requires { UserNode::kKnobs; })
        for (const PlainKnob& knob : UserNode::kKnobs) list.push_back(knob);
      return list;
    }();
    return all;
  }

  static std::span<const PlainScript<WorkloadSystem>> scripts() {
    static constexpr std::array<PlainScript<WorkloadSystem>, 4> kScripts{
        {{"mixed", run_client<OperationMix::Mixed>},
         {"read", run_client<OperationMix::Reads>},
         {"write", run_client<OperationMix::Writes>},
         {"cas", run_client<OperationMix::Cas>}}};
    if (kWorkload == Workload::Lock) return std::span(kScripts).first(1);
    if (kWorkload == Workload::Counter || kWorkload == Workload::Set) return std::span(kScripts).first(3);
    return kScripts;
  }
  static void probe(Session& session) { Client(session).probe(); }
  static void read_all(Session& session) { Client(session).read_all(); }

  static std::string checker_model() { return checker_model_of(kWorkload); }
  static std::string judge(const History& history, const PlainOracles<WorkloadSystem>&, const PlainPlan&,
                           Findings&, std::vector<Figure>& figures) {
    count_calls(history, figures);
    return {};
  }

  static Vocabulary vocabulary() {
    return {.roles = {{"up", Tint::Sky}, {"leader", Tint::Orange}},
            .kinds = {{"message", Tint::Blue}},
            .values = {{"state"}},
            .epoch = ""};
  }
  static StepTold told(const Node& node) {
    return {.role = static_cast<std::uint8_t>(node.standing().leads),
            .epoch = node.standing().epoch,
            .values = {node.describe()}};
  }
  static std::vector<Story::Call> calls_of(const History& history) { return history.told(); }
  static std::uint8_t kind_of(const Message&) { return 0; }
  static std::string words_of(const Image& image) { return description(image.state, "state"); }
  template <class Value>
  static std::string words_of(const Value& value) {
    return description(value, "message");
  }

 private:
  template <OperationMix kMix>
  static void run_client(Session& session) {
    Client(session).run(kMix);
  }

  template <class Value>
  static std::string description(const Value& value, [[maybe_unused]] const char* fallback) {
    if constexpr (requires { value.describe(); })
      return value.describe();
    else if constexpr (std::same_as<Value, Operation> || std::same_as<Value, Response>)
      return to_text(value);
    else if constexpr (requires { value.valueless_by_exception(); })
      return std::visit([fallback](const auto& inner) { return description(inner, fallback); }, value);
    else if constexpr (std::integral<Value> || std::same_as<Value, std::string>)
      return fmt::format("{}", value);
    else
      return fallback;
  }
};

/// Runs the command line and returns the exit code.
template <Workload kWorkload, class UserNode>
int simulate(int argc, char** argv, std::string version = "unversioned") {
  return simulate<WorkloadSystem<kWorkload, UserNode>>(
      std::move(version), "Runs a simulated cluster under faults and checks what its clients see.", argc,
      argv);
}

}  // namespace pawl::sim

/// The names that a node needs. A using-directive for pawl::sim would also import Disk, Network, Event and
/// hundreds more, and make a user's own types of those names ambiguous.
namespace pawl::workload_api {
using sim::HostId;
using sim::Nothing;
using sim::Op;
using sim::Operation;
using sim::PlainKnob;
using sim::RequestId;
using sim::simulate;
using sim::Standing;
using sim::Workload;
using sim::WorkloadNode;
}  // namespace pawl::workload_api
