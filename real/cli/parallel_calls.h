#pragma once
// Sends many independent requests at once.

#include <utility>
#include <vector>

#include "real/grpc/program_session.h"

namespace pawl::real::cli {

/// Returns the outcomes in the order of the requests. `timeout` is for each.
inline std::vector<machine::Outcome> call_all(api::Session& session, std::vector<client::Content> requests,
                                              Duration timeout) {
  std::vector<machine::Outcome> outcomes(requests.size());
  std::size_t done_count = 0;
  for (std::size_t i = 0; i < requests.size(); ++i)
    session.begin({.content = std::move(requests[i]), .deadline = timeout}, [&, i](client::Done done) {
      outcomes[i] = std::move(done.outcome);
      ++done_count;
    });
  while (done_count < outcomes.size()) session.turn(kNever);
  return outcomes;
}

}  // namespace pawl::real::cli
