// How long a start reads rows: of remembered requests there may be ten million. They are written first, as a
// node would write them; the system's cache holds them then, as after a restart.

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>

#include "core/machine/state_machine.h"
#include "real/disk/row_store.h"

namespace {

using namespace pawl;

constexpr std::uint64_t kAtOnce = 10'000;

template <class T, class E>
T require(std::expected<T, E> result, const char* what) {
  if (result) return *std::move(result);
  fmt::print(stderr, "cannot {}: {}\n", what, result.error().what);
  std::exit(1);
}

machine::RememberedNumbers remembered(std::uint64_t order) {
  // A millisecond holds a few dozen; the rest of a key is random.
  const std::uint64_t random = order * 0x9e3779b97f4a7c15U;
  const machine::TimedKey key{.high = ((1'766'000'000'000U + order / 40) << 16U) | 0x7000U | (random >> 52U),
                              .low = (std::uint64_t{1} << 63U) | (random >> 2U),
                              .scope = 77 + order % 100};
  const auto value = static_cast<std::int64_t>(order);
  return {
      .order = order,
      .key = key,
      .fingerprint = 0x1234567890abcdefU,
      .at = {static_cast<std::int64_t>(order) * 40'000},
      .numbers = {
          .first = value, .last = value, .count = 1, .increment = 1, .revision = order, .incarnation = 5}};
}

void write_rows(const std::string& path, std::uint64_t count) {
  real::RowStore store =
      require(real::RowStore::open(path, real::OpenMode::Create, [](const real::Failure&) {}), "create");
  for (std::uint64_t order = 1; order <= count;) {
    node::RowsWrite rows{.changes = {}, .applied = LogIndex{order}, .applied_time = {}};
    for (std::uint64_t i = 0; i < kAtOnce && order <= count; ++i) rows.changes.add(remembered(order++));
    rows.changes.add(
        machine::MachineHead{.next_incarnation = 1'000, .next_order = order, .remembered = order - 1});
    store.add(rows);
    if (order % 1'000'000 < kAtOnce && !store.flush()) std::exit(1);
  }
}

double seconds_since(std::chrono::steady_clock::time_point begin) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

}  // namespace

int main(int count, char** arguments) {
  if (count != 3) {
    fmt::print(stderr, "rows_bench FOLDER COUNT: writes so many remembered requests and reads them thrice\n");
    return 64;
  }
  const std::string path = std::string(arguments[1]) + "/rows-bench";
  std::filesystem::remove_all(path);
  write_rows(path, std::strtoull(arguments[2], nullptr, 10));
  for (int round = 0; round < 3; ++round) {
    auto begin = std::chrono::steady_clock::now();
    real::RowStore store =
        require(real::RowStore::open(path, real::OpenMode::MustExist, [](const real::Failure&) {}), "open");
    const double opened = seconds_since(begin);
    begin = std::chrono::steady_clock::now();
    machine::StoredState state;
    require(store.read(state), "read");
    const double read = seconds_since(begin);
    begin = std::chrono::steady_clock::now();
    const machine::StateMachine machine(std::move(state));
    fmt::print("{} rows: open {:.2f} s, read {:.2f} s, begin {:.2f} s\n", machine.remembered_count(), opened,
               read, seconds_since(begin));
  }
  std::filesystem::remove_all(path);
  return 0;
}
