#pragma once
// The byte form of what passes between the simulator and its workers. Both are the same executable, so plain
// structs are copied as they are.

#include <cstring>
#include <stdexcept>
#include <tuple>
#include <type_traits>
#include <utility>

#include "sim/base/strings.h"
#include "sim/run/run.h"

namespace pawl::sim::isolation {

/// Which of the callbacks and outputs of RunSettings a request has. They cannot travel themselves.
struct WantedOutputs {
  bool checkpoints = false;
  bool trace = false;
  bool recording = false;
  bool story = false;
};

/// A worker's output is a series of records, each preceded by its type.
enum class Record : std::uint8_t { Progress, TraceLine, Checkpoint, Choice, PassedViolation, Result };

// The structured binding stops compiling when a struct gains a member that is not listed.
#define PAWL_SIM_MEMBERS(Type, ...)                                              \
  inline auto members_of(Type& value) { /* NOLINT(bugprone-macro-parentheses) */ \
    auto& [__VA_ARGS__] = value;                                                 \
    return std::tie(__VA_ARGS__);                                                \
  }
PAWL_SIM_MEMBERS(ChoiceList, rule, streams, hushed)
PAWL_SIM_MEMBERS(ChoiceList::Place, label, number)
PAWL_SIM_MEMBERS(ChoiceList::Hush, streams, label, one_in)
PAWL_SIM_MEMBERS(Choice, label, number, chosen, count, quiet)
PAWL_SIM_MEMBERS(RunResult, seed, violation, unknown, floors, events, simulated, hash, figures, mark_counts,
                 strikes, recovery, edn, checker_model, fit, checker_init, host_names, is_unsupported,
                 was_interrupted, performance, sites, kills_by_site, secrets, counts, later_violations,
                 lessons, is_provisional)
PAWL_SIM_MEMBERS(FaultSite, id, kind, visits, needs_space, is_end, is_spared, text, functions)
PAWL_SIM_MEMBERS(Performance, operations, answers, messages, latencies, stable_latency)
PAWL_SIM_MEMBERS(Latencies, counts)
PAWL_SIM_MEMBERS(Violation, name, detail, step, at, node, is_of_answer, rule, about, values, advice, output,
                 gaps, faults, last_fault, property, is_known, hides_others, site_faults)
PAWL_SIM_MEMBERS(Count, what, name, total, example, group)
PAWL_SIM_MEMBERS(Floor, what, is, promised)
PAWL_SIM_MEMBERS(Figure, name, number)
PAWL_SIM_MEMBERS(Vocabulary, roles, kinds, values, epoch, hosts, client_prefix)
PAWL_SIM_MEMBERS(Vocabulary::Word, name, tint)
PAWL_SIM_MEMBERS(Vocabulary::Value, name, meaning)
PAWL_SIM_MEMBERS(LogTold, runs, last)
PAWL_SIM_MEMBERS(EntryTold, index, number, requests)
PAWL_SIM_MEMBERS(WriteTold, number, places, text)
PAWL_SIM_MEMBERS(FlightTold, kind, places, text)
PAWL_SIM_MEMBERS(Story::Snapshot, step, values, log)
PAWL_SIM_MEMBERS(Story::Step, host, at, event, is_first, changes, log)
PAWL_SIM_MEMBERS(Story::Step::Change, index, text)
PAWL_SIM_MEMBERS(Story::Flight, from, to, sent, ended, fate, step_sent, step_heard, call, told)
PAWL_SIM_MEMBERS(Story::Write, host, step, step_heard, from, to, is_lost, told)
PAWL_SIM_MEMBERS(Story::Fault, host, from, to, name, detail, cuts, shown_host)
PAWL_SIM_MEMBERS(Story::Moment, at, host, step, text)
PAWL_SIM_MEMBERS(Story::Entry, step, told)
PAWL_SIM_MEMBERS(Story::Call, process, request, answer, from, to, end)
#undef PAWL_SIM_MEMBERS
inline auto members_of(Story& story) { return story.contents(); }
/// This leaves out the pointers and the callbacks.
inline auto members_of(RunSettings& it) {
  return std::tie(it.seed, it.oracles_off, it.branch, it.events_max, it.keep_history, it.checkpoints.first,
                  it.checkpoints.last, it.stop_before_event, it.is_trial, it.core_directory, it.core_host,
                  it.at_site, it.lists_sites, it.passed_violations_max, it.is_failure_repeated, it.lessons);
}

template <class T>
concept HasMembers = requires(T& value) { members_of(value); };
template <class T>
concept Optional = std::same_as<T, std::optional<typename T::value_type>>;
template <class T>
concept Text = std::same_as<T, std::string> || std::same_as<T, std::string_view>;
template <class T>
concept Map = requires { typename T::mapped_type; };

/// `out` needs append(std::string_view).
template <class Out, class T>
void encode(Out& out, const T& value) {
  if constexpr (HasMembers<T>) {
    std::apply([&](const auto&... member) { (encode(out, member), ...); }, members_of(const_cast<T&>(value)));
  } else if constexpr (Optional<T>) {
    encode(out, value.has_value());
    if (value) encode(out, *value);
  } else if constexpr (Text<T>) {
    encode(out, value.size());
    out.append(std::string_view(value));
  } else if constexpr (Map<T>) {
    encode(out, value.size());
    for (const auto& [key, item] : value) {
      encode(out, key);
      encode(out, item);
    }
  } else if constexpr (std::is_trivially_copyable_v<T>) {
    out.append(std::string_view(reinterpret_cast<const char*>(&value), sizeof value));
  } else {
    encode(out, value.size());
    for (const auto& item : value) encode(out, item);
  }
}

class Decoder {
 public:
  /// Thrown where the input ends inside a value, as the output of a killed worker can.
  struct Truncated : std::exception {};

  explicit Decoder(std::string_view bytes) : rest_(bytes) {}

  template <class T>
  T next() {
    T value = T();
    read(value);
    return value;
  }

  /// Containers are appended to.
  template <class T>
  void read(T& value) {
    if constexpr (HasMembers<T>) {
      std::apply([this](auto&... member) { (this->read(member), ...); }, members_of(value));
    } else if constexpr (Optional<T>) {
      if (next<bool>()) value = next<typename T::value_type>();
    } else if constexpr (Text<T>) {
      const std::string_view text = take(next<std::size_t>());
      value = std::same_as<T, std::string_view> ? intern(text) : text;
    } else if constexpr (Map<T>) {
      for (auto count = next<std::size_t>(); count > 0; --count) read(value[next<typename T::key_type>()]);
    } else if constexpr (std::is_trivially_copyable_v<T>) {
      std::memcpy(static_cast<void*>(&value), take(sizeof value).data(), sizeof value);
    } else if constexpr (requires { typename T::key_type; }) {
      for (auto count = next<std::size_t>(); count > 0; --count) value.insert(next<typename T::key_type>());
    } else {
      for (auto count = next<std::size_t>(); count > 0; --count) read(value.emplace_back());
    }
  }

 private:
  std::string_view take(std::size_t size) {
    if (size > rest_.size()) throw Truncated();
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }

  std::string_view rest_;
};

}  // namespace pawl::sim::isolation
