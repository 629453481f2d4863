#pragma once
// INCR and INCRBY of one name that arrive in one turn, from however many connections, become one reserve; its
// range is dealt out in the order of arrival. A GET behind them is told the last number before it; other GETs
// become one look. Each caller gets just what it would have got alone, at a fraction of the cost: a hot
// counter is what most callers have.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/sequences/name_index.h"
#include "core/node/effects.h"
#include "real/edges/resp/answers.h"

namespace pawl::real::resp {

class Responder;

/// Numbers of one group. Whoever wants more asks alone: sums stay far from overflowing, and nobody is refused
/// because another one wants all there is.
inline constexpr std::int64_t kCombinedCountMax = 1'000'000'000;

/// One connection's part of a group: `count` answers, each the last of `by` numbers.
struct Share {
  std::shared_ptr<Responder> responder;
  AnswerNumber answer = 0;
  /// Numbers of the group that come before this share's.
  std::int64_t offset = 0;
  /// 0: it only looks.
  std::int64_t by = 1;
  std::size_t count = 1;
};

struct Group {
  std::string name;
  node::WhenNotLeader when_not_leader = node::WhenNotLeader::Forward;
  /// 0: all of them only look.
  std::int64_t total = 0;
  std::vector<Share> shares;
  /// Beside numbers.
  bool has_looks = false;
};

class Combiner {
 public:
  /// Adds one request for `by` numbers (1 to kCombinedCountMax) of a name within its limits; or a look, by 0.
  /// Looks that are added so share no group with numbers.
  void add(std::string_view name, std::int64_t by, node::WhenNotLeader when_not_leader,
           const std::shared_ptr<Responder>& responder);

  /// Adds a look to the numbers of that name, if some are asked for.
  bool add_look_behind(std::string_view name, node::WhenNotLeader when_not_leader,
                       const std::shared_ptr<Responder>& responder);

  bool empty() const { return groups_.empty(); }
  /// The groups in the order in which each was begun.
  std::vector<Group> take();

 private:
  Group& group_for(std::string_view name, std::int64_t by, node::WhenNotLeader when_not_leader);

  /// As NameIndex::kNone, or its place among the groups.
  std::uint32_t find_open(std::string_view name, std::uint32_t hash) const;
  void open(std::uint32_t hash);

  std::vector<Group> groups_;
  /// The newest group of each name. Where it does not know, another one begins.
  machine::NameIndex open_;
  std::size_t last_ = 0;
};

}  // namespace pawl::real::resp
