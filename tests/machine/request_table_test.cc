// Goal: a start reads what is remembered in two halves at once, and nobody can tell. Method: random rows in
// one table, and in two that become one.
#include "core/machine/requests/request_table.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace pawl::machine {
namespace {

std::vector<RememberedRequest> any_requests() {
  std::vector<RememberedRequest> requests(*rc::gen::inRange<std::size_t>(0, 600));
  for (std::size_t at = 0; at < requests.size(); ++at) {
    const std::uint64_t order = at + 1;
    // About as their times say, like those of clients that do not wait for each other.
    const std::uint64_t time = order + *rc::gen::inRange<std::uint64_t>(0, 8);
    requests[at] = {.order = order,
                    .key = TimedKey{(time << 16U) | 0x7000U, order, 1},
                    .fingerprint = with_root(order * 3, order % 4),
                    .at = {static_cast<std::int64_t>(order)},
                    .answer = Reserved{.first = 5, .last = 5}};
    if (*rc::gen::inRange(0, 10) == 0) requests[at].key = free_form_key("key " + std::to_string(order), 1);
    if (*rc::gen::inRange(0, 10) == 0) requests[at].answer = Deleted{order};
  }
  return requests;
}

RC_GTEST_PROP(RequestTable, IsTheSameReadInTwoHalves, ()) {
  const std::vector<RememberedRequest> requests = any_requests();
  const std::uint64_t middle = *rc::gen::inRange<std::uint64_t>(0, requests.size() + 1);
  RequestTable whole;
  RequestTable first;
  RequestTable second;
  for (const RememberedRequest& request : requests) {
    RC_ASSERT(whole.add(request));
    RC_ASSERT((request.order <= middle ? first : second).add(request));
  }
  // Some of the later ones may be forgotten by then.
  if (second.timed_count() > 0 && *rc::gen::arbitrary<bool>()) {
    const RememberedRequest gone = second.take_first_timed(root_in(second.first_timed()->fingerprint));
    RC_ASSERT(second.add(gone));
  }
  RC_ASSERT(first.add(std::move(second)));
  RC_ASSERT(first == whole);
  std::vector<Row> rows;
  std::vector<Row> expected;
  first.append_rows(rows);
  whole.append_rows(expected);
  RC_ASSERT(rows == expected);
  while (whole.timed_count() > 0) {
    const std::uint64_t root = whole.timed_places().greediest();
    RC_ASSERT(first.timed_places().greediest() == root);
    RC_ASSERT(first.first_timed()->order == whole.first_timed()->order);
    RC_ASSERT(first.take_first_timed(root) == whole.take_first_timed(root));
  }
  while (whole.free_form_count() > 0) RC_ASSERT(first.take_first_free_form() == whole.take_first_free_form());
  RC_ASSERT(first.count() == 0U);
}

}  // namespace
}  // namespace pawl::machine
