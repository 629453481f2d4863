#include "checker/workloads/workload.h"

#include <algorithm>
#include <charconv>

#include "checker/workloads/steps.h"

namespace pawl::checker {

const std::vector<Workload>& workloads() {
  static const std::vector<Workload> all = {set_full(),       bank(),        long_fork(),
                                            counter_bounds(), total_queue(), kafka(),
                                            gapless_log(),    g_counter(),   pn_counter()};
  return all;
}

const Workload* find_workload(std::string_view name) {
  const auto found = std::ranges::find(workloads(), name, &Workload::name);
  return found == workloads().end() ? nullptr : &*found;
}

Value plain_key(const Value& key) {
  if (!key.text()) return key;
  std::int64_t number = 0;
  const char* const end = key.text()->data() + key.text()->size();
  const auto read = std::from_chars(key.text()->data(), end, number);
  return read.ec == std::errc() && read.ptr == end ? Value::of(number) : key;
}

}  // namespace pawl::checker
