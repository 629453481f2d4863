// A single-node store for every ready-made workload, with a knob for each kind of bug. faulty_system_test.py
// runs it. Usage: faulty-sim WORKLOAD VERB ...

#undef NDEBUG
#include <unistd.h>

#include <atomic>
#include <cassert>
#include <csignal>
#include <cstdlib>
#include <map>
#include <stdexcept>

#include "sim/workload/simulate.h"

using namespace pawl::workload_api;

// The simulator has types of these names too. Using them must not be ambiguous.
struct Network {};
struct Event {};
struct Write {};
struct Response {};
static_assert(std::is_empty_v<Network> && std::is_empty_v<Event> && std::is_empty_v<Write> &&
              std::is_empty_v<Response>);

struct Disk {
  std::map<std::string, std::optional<std::int64_t>> values;
  std::vector<std::int64_t> elements;
  std::int64_t owner = 0;
  int starts = 0;
};

namespace {

template <Workload kWorkload>
class Store : public WorkloadNode<Nothing, Disk> {
 public:
  static constexpr auto kKnobs = std::to_array<PlainKnob>({{"forgets"},
                                                           {"throws"},
                                                           {"throws_int"},
                                                           {"asserts"},
                                                           {"segfaults"},
                                                           {"exits"},
                                                           {"spins"},
                                                           {"blocks"},
                                                           {"aborts_at_start"},
                                                           {"counts_globally"},
                                                           {"fails_once"},
                                                           {"fails_later"},
                                                           {"refuses"},
                                                           {"refuses_reads"},
                                                           {"refuses_cas"},
                                                           {"false_failures"}});

  void on_start() override {
    if (has("aborts_at_start")) std::abort();
    static std::atomic<int> runs = 0;
    runs += disk().starts == 0 ? 1 : 0;
    if (has("fails_later")) PAWL_CHECK(runs < 4);
    if (!has("forgets")) data_ = disk();
    ++data_.starts;
    store(data_);
  }

  void on_request(RequestId request, const Operation& operation) override {
    // The choice belongs to the fatal step, so a minimised run has to keep it.
    if (data_.starts > 1 && choices().chance("store.bug", 200'000)) misbehave();
    static std::atomic<int> requests = 0;
    if (has("counts_globally") && request.value == 5) label_ = std::to_string(++requests);
    if (has("refuses") || (has("refuses_reads") && operation.op == Op::Read)) return fail(request);
    if (has("refuses_cas") && operation.op == Op::Cas) return fail(request);
    const bool is_ok = apply(operation) && !(has("false_failures") && request.value % 3 == 0);
    store(data_, [this, request, is_ok, key = operation.key, state = data_]() mutable {
      if (!is_ok) return fail(request);
      if (kWorkload == Workload::Set) return reply_elements(request, state.elements);
      reply(request, state.values[key]);
    });
  }

  std::string describe() const override { return label_; }

 private:
  bool has(std::string_view bug) const { return knob(bug) != 0; }

  bool apply(const Operation& operation) {
    std::optional<std::int64_t>& value = data_.values[operation.key];
    if (operation.op == Op::Cas && value != operation.expected) return false;
    if (operation.op == Op::Acquire && data_.owner != 0) return false;
    if (operation.op == Op::Write || operation.op == Op::Cas) value = operation.value;
    if (operation.op == Op::Add) value = value.value_or(0) + operation.value;
    if (operation.op == Op::Add) data_.elements.push_back(operation.value);
    if (operation.op == Op::Acquire) data_.owner = operation.value;
    if (operation.op == Op::Release && data_.owner == operation.value) data_.owner = 0;
    return true;
  }

  void misbehave() {
    if (has("throws")) throw std::runtime_error("key \xff\xef\xbf\xbf\x01 </script>\n& caf\xc3\xa9");
    if (has("throws_int")) throw 7;
    assert(!has("asserts"));
    if (has("segfaults")) std::raise(SIGSEGV);
    if (has("exits")) _exit(0);
    for (volatile bool spins = has("spins"); spins;) {
    }
    while (has("blocks")) pause();
    static std::atomic<int> failures = 0;
    if (has("fails_once")) PAWL_CHECK(++failures != 1);
  }

  Disk data_;
  std::string label_;
};

template <Workload kWorkload>
int simulate_store(int argc, char** argv) {
  return simulate<kWorkload, Store<kWorkload>>(argc - 1, argv + 1);
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view workload = argc > 1 ? argv[1] : "";
  if (workload == "register") return simulate_store<Workload::Register>(argc, argv);
  if (workload == "kv") return simulate_store<Workload::KeyValue>(argc, argv);
  if (workload == "counter") return simulate_store<Workload::Counter>(argc, argv);
  if (workload == "set") return simulate_store<Workload::Set>(argc, argv);
  if (workload == "lock") return simulate_store<Workload::Lock>(argc, argv);
  return pawl::sim::kUsage;
}
