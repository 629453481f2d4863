#include "sim/pawl/oracle/guarded.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

namespace {

/// Whether one of the two must be over before the other begins.
bool exclude(const Holding& a, const Holding& b) { return std::min(a.together, b.together) == 1; }

}  // namespace

bool Guarded::touch(const Holding& holding, SimTime now) {
  std::vector<Holding>& seen = seen_[holding.name];
  std::erase_if(seen,
                [&](const Holding& it) { return it.token == holding.token && it.client == holding.client; });
  const bool is_over = holding.until <= now;
  bool is_fenced = false;
  std::uint64_t present = 1;
  std::uint64_t allowed = holding.together;
  for (const Holding& other : seen) {
    if (other.token == holding.token)
      violated(holding, fmt::format("client {} has the same token", other.client));
    const bool came_later = other.token > holding.token;
    if (exclude(holding, other) && came_later && !is_over)
      violated(holding,
               fmt::format("client {} has since acquired it with token {}", other.client, other.token));
    is_fenced = is_fenced || (exclude(holding, other) && came_later);
    // Who is late here was there together with those who came before it.
    if (other.until <= now || (is_over && came_later)) continue;
    ++present;
    allowed = std::min(allowed, other.together);
  }
  if (present > allowed)
    violated(holding, fmt::format("it has {} holders, the limit is {}", present, allowed));
  PAWL_SOMETIMES("client.holder-is-late-and-nobody-came", is_over && !is_fenced);
  PAWL_SOMETIMES("client.holder-is-late-and-fenced", is_fenced);
  PAWL_SOMETIMES("client.lock-changes-hands", !is_fenced && !seen.empty());
  PAWL_SOMETIMES("client.lock-is-shared", present > 1);
  if (is_fenced) return false;
  // Whom those who are gone would still fence this one fences as well, if it shares the lock with no more.
  std::erase_if(seen, [&](const Holding& it) {
    return it.until <= now && it.token < holding.token && holding.together <= it.together;
  });
  seen.push_back(holding);
  return true;
}

void Guarded::leave(const Holding& holding, SimTime now) {
  for (Holding& it : seen_[holding.name])
    if (it.token == holding.token) it.until = std::min(it.until, now);
}

void Guarded::was_fenced(const Holding& holding, SimTime now) {
  PAWL_SOMETIMES("client.change-of-a-late-holder-is-refused");
  if (holding.until > now) violated(holding, "a write guarded by it was refused");
}

void Guarded::violated(const Holding& holding, std::string_view what) {
  findings_->violated(oracle::kOneHolder, fmt::format("client {} holds lock {} with token {}, but {}",
                                                      holding.client, holding.name, holding.token, what));
}

}  // namespace pawl::sim
