#include "sim/pawl/store/lock_model.h"

#include <algorithm>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include "sim/pawl/store/failure.h"

namespace pawl::sim::model {
namespace {

using machine::Outcome;

/// A sixteenth longer than is told: the clocks of holders may run slower than those of leaders. Without a
/// lease nothing but its session ends it.
ClusterTime held_until(ClusterTime now, Duration lease) {
  return lease.ns == 0 ? ClusterTime{INT64_MAX / 2} : now + lease + Duration{lease.ns / 16};
}

/// Twice as long if a leader says so, who ends it before if nobody renews it.
ClusterTime renewed_until(ClusterTime now, const machine::LockRenew& renew) {
  const std::int64_t told = renew.lease.ns + renew.lease.ns / 16;
  return now + Duration{renew.is_generous ? 2 * told : told};
}

}  // namespace

ClusterTime end_after_grace(ClusterTime ends, Duration lease, const Moment& moment) {
  if (moment.outage.ns == 0 || ends <= moment.now - moment.outage) return ends;
  return std::max(ends, held_until(moment.now, std::min(lease, moment.outage)));
}

bool Locks::is_one(const machine::Operation& operation) {
  return std::holds_alternative<machine::LockAcquire>(operation) ||
         std::holds_alternative<machine::LockRenew>(operation) ||
         std::holds_alternative<machine::LockRelease>(operation);
}

bool Locks::is_one(const machine::Query& query) {
  return std::holds_alternative<machine::LockGet>(query) ||
         std::holds_alternative<machine::LockAwait>(query) ||
         std::holds_alternative<machine::LockList>(query);
}

const Locks::Line* Locks::find(const std::string& name) const {
  const auto found = lines_.find(name);
  return found == lines_.end() ? nullptr : &found->second;
}

void Locks::give_grace(const Moment& moment, const std::function<bool(const std::string&)>& is_in_group) {
  for (auto& [name, line] : lines_)
    if (is_in_group(name))
      for (Claim& claim : std::span(line).first(holders(line)))
        claim.ends = end_after_grace(claim.ends, claim.lease, moment);
}

void Locks::import(const Moment& moment, const machine::Lock& lock) {
  const Line* before = find(lock.name);
  Line line = before == nullptr ? Line(1) : *before;
  line.front() = {lock.owner, lock.token, lock.lease, held_until(moment.now, {})};
  write(lock.name, std::move(line));
}

void Locks::finish_import(const Moment& moment, const std::string& space) {
  for (auto& [name, line] : lines_) {
    Claim& claim = line.front();
    if (!name.starts_with(space + "/") || !is_imported(claim)) continue;
    claim.ends = held_until(moment.now, claim.lease);
    holder_changes_.push_back({{name, claim.token}, true, claim.lease});
  }
}

std::vector<machine::Guard> Locks::under(const machine::Guard& session) const {
  std::vector<machine::Guard> found;
  for (const auto& [name, line] : lines_)
    for (const Claim& claim : line)
      if (claim.session == session) found.push_back({name, claim.token});
  return found;
}

std::size_t Locks::end(const Moment& moment, const machine::Guard& claim) {
  const std::vector<machine::Guard> with_it = under(claim);
  for (const machine::Guard& each : with_it) end_alone(moment, each);
  end_alone(moment, claim);
  return with_it.size() + 1;
}

/// It may have left already, as one whose time was over when its turn came.
void Locks::end_alone(const Moment& moment, const machine::Guard& claim) {
  const Line* newest = find(claim.lock);
  if (newest == nullptr) return;
  Line line = *newest;
  for (std::size_t place = 0; place < line.size(); ++place) {
    if (line[place].token != claim.token) continue;
    leave(moment, line, place);
    return write(claim.lock, std::move(line));
  }
}

Outcome Locks::apply(const Moment& moment, const machine::Operation& operation,
                     const std::optional<machine::Guard>& guard, Counters& counters,
                     bool is_held_by_transaction) {
  const std::string name = std::visit(
      [](const auto& it) {
        if constexpr (requires { it.name; }) return it.name;
        return std::string();
      },
      operation);
  if (guard) {
    for (const Claim& claim : *find(guard->lock))
      if (claim.token == guard->token && claim.session) return failure(ErrorCode::Exhausted);
    if (under(*guard).size() >= under_one_max_) return failure(ErrorCode::Exhausted);
  }
  const Line* untouched = is_held_by_transaction ? find(name) : nullptr;
  Line line = untouched != nullptr ? *untouched : line_at(moment, name);
  if (const auto* acquire = std::get_if<machine::LockAcquire>(&operation)) {
    line.push_back({acquire->owner, 0, acquire->lease, {}, acquire->holders_max, guard});
    const bool waits = holders(line) < line.size();
    if (waits && acquire->wait.ns == 0) return failure(ErrorCode::LockHeld);
    if (!counters.can_count(name)) return failure(ErrorCode::Exhausted);
    line.back().token = counters.issue(name);
    line.back().ends = waits ? moment.now + acquire->wait : held_until(moment.now, acquire->lease);
    const Claim claim = line.back();
    write(name, std::move(line));
    if (waits) return machine::InLine{claim.token};
    return told(name, claim);
  }
  const auto* renew = std::get_if<machine::LockRenew>(&operation);
  const std::uint64_t token =
      renew != nullptr ? renew->token : std::get<machine::LockRelease>(operation).token;
  const std::size_t place = place_of(moment, line, token);
  if (place == line.size()) return failure(ErrorCode::Fenced);
  if (is_imported(line[place])) return failure(ErrorCode::Unsupported);
  if (renew == nullptr) {
    const bool goes_on = std::get<machine::LockRelease>(operation).only_in_line && place < holders(line);
    if (goes_on) return told(name, line[place]);
    counters.count(name);
    end(moment, {name, token});
    return machine::Released{token};
  }
  if (!is_held_by_transaction) counters.count(name);
  const bool is_held = place < holders(line);
  Claim& claim = line[place];
  if (is_held && claim.lease.ns != 0) claim.lease = renew->lease;
  if (renew->owner) claim.owner = *renew->owner;
  claim.ends = std::max(claim.ends, is_held ? renewed_until(moment.now, *renew) : moment.now + renew->lease);
  const Claim renewed = claim;
  write(name, std::move(line));
  if (!is_held) return machine::InLine{token};
  return told(name, renewed);
}

Outcome Locks::list(const machine::LockList& list) const {
  machine::LocksListed page;
  for (const auto& [name, line] : lines_) {
    if (!name.starts_with(list.prefix)) continue;
    for (std::size_t place = 0; place < line.size(); ++place) {
      const Claim& claim = line[place];
      if (std::tie(name, claim.token) <= std::tie(list.after, list.after_token)) continue;
      page.more = page.claims.size() == list.limit;
      if (page.more) return page;
      const machine::Outcome it = told(name, claim);
      page.claims.push_back({std::get<machine::Locked>(*it).lock, place < holders(line)});
    }
  }
  return page;
}

Outcome Locks::query(const machine::Query& query) const {
  if (const auto* it = std::get_if<machine::LockList>(&query)) return list(*it);
  if (const auto* get = std::get_if<machine::LockGet>(&query)) {
    const Line* line = find(get->name);
    return line == nullptr ? failure(ErrorCode::NotFound) : told(get->name, line->front());
  }
  const auto& await = std::get<machine::LockAwait>(query);
  const Line* line = find(await.name);
  if (line == nullptr) return failure(ErrorCode::Fenced);
  for (std::size_t place = 0; place < line->size(); ++place) {
    const Claim& claim = (*line)[place];
    if (claim.token != await.token) continue;
    if (place >= holders(*line)) return machine::InLine{await.token};
    return told(await.name, claim);
  }
  return failure(ErrorCode::Fenced);
}

Locks::Line Locks::line_at(const Moment& moment, const std::string& name) {
  while (const Line* line = find(name)) {
    const auto end_of_holders = line->begin() + static_cast<std::ptrdiff_t>(holders(*line));
    const auto over = std::find_if(line->begin(), end_of_holders,
                                   [&](const Claim& claim) { return claim.ends <= moment.now; });
    if (over == end_of_holders) return *line;
    end(moment, {name, over->token});
  }
  return {};
}

bool Locks::may_hold(const machine::Guard& guard) const {
  const Line* line = find(guard.lock);
  return line != nullptr && std::any_of(line->begin(), line->end(),
                                        [&](const Claim& claim) { return claim.token == guard.token; });
}

/// The most for which it is true that each of them allows as many.
std::size_t Locks::holders(const Line& line) {
  for (std::size_t most = line.size(); most > 0; --most) {
    const auto end = line.begin() + static_cast<std::ptrdiff_t>(most);
    if (std::all_of(line.begin(), end, [&](const Claim& claim) { return claim.together >= most; }))
      return most;
  }
  return 0;
}

void Locks::write(const std::string& name, Line line) {
  const auto holders_of = [](const Line* it) {
    return it == nullptr ? std::span<const Claim>() : std::span(*it).first(holders(*it));
  };
  const auto note_missing = [&](std::span<const Claim> these, std::span<const Claim> among, bool is_grant) {
    for (const Claim& claim : these)
      if (std::ranges::find(among, claim.token, &Claim::token) == among.end())
        holder_changes_.push_back({{name, claim.token}, is_grant, claim.lease, claim.session});
  };
  const std::span<const Claim> before = holders_of(find(name));
  note_missing(before, holders_of(&line), false);
  note_missing(holders_of(&line), before, true);
  if (line.empty())
    lines_.erase(name);
  else
    lines_[name] = std::move(line);
}

/// Those whose turn has come by that, and who still wait, have the lock from now on.
void Locks::leave(const Moment& moment, Line& line, std::size_t place) {
  std::size_t had_it = holders(line);
  if (place < had_it) --had_it;
  line.erase(line.begin() + static_cast<std::ptrdiff_t>(place));
  for (std::size_t next = had_it; next < line.size();) {
    if (line[next].ends <= moment.now) {
      line.erase(line.begin() + static_cast<std::ptrdiff_t>(next));
      continue;
    }
    if (holders(line) <= next) return;
    line[next].ends = held_until(moment.now, line[next].lease);
    ++next;
  }
}

std::size_t Locks::place_of(const Moment& moment, const Line& line, std::uint64_t token) {
  for (std::size_t place = 0; place < line.size(); ++place)
    if (line[place].token == token && line[place].ends > moment.now) return place;
  return line.size();
}

Outcome Locks::told(const std::string& name, const Claim& claim) {
  return machine::Locked{
      {name, claim.owner, claim.token, claim.lease, claim.ends, claim.together, claim.session}};
}

}  // namespace pawl::sim::model
