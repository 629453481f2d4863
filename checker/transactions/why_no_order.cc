#include "checker/transactions/why_no_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/transactions/graph.h"
#include "checker/transactions/open_writes.h"

namespace pawl::checker {
namespace {

constexpr std::size_t kNoStep = ~std::size_t{0};

class Reasoner {
 public:
  Reasoner(const TransactionLog& log, const Versions& versions, std::span<const TxnId> few, Level level)
      : log_(log),
        relation_(relation_of(level)),
        open_(open_writes(log, versions, few, false)),
        factor_(relation_.forbids_adjacent ? 1 : 2),
        arrows_(factor_ * few.size()) {
    for (const auto& [from, to] : open_.seen) link(end(from), begin(to), "wr", kNoStep);
    for (const auto& [from, to] : open_.after) link(end(from), begin(to), "ww", kNoStep);
    for (const auto& [from, to] : open_.anti) link(begin(from), end(to), "rw", kNoStep);
    for (Member a = 0; a < few.size(); ++a) {
      if (factor_ > 1) link(begin(a), end(a), "", kNoStep);
      for (Member b = 0; b < few.size(); ++b) add_time(a, b);
    }
  }

  std::string run() {
    for (bool has_news = true; has_news;) {
      has_news = false;
      for (const OpenWrites::Key& key : open_.keys) {
        for (std::uint32_t i = key.write_begin; i < key.write_end; ++i) {
          for (std::uint32_t j = i + 1; j < key.write_end; ++j) {
            const std::size_t count = steps_.size();
            if (compare(key, open_.writes[i], open_.writes[j])) return told();
            has_news = has_news || steps_.size() > count;
          }
        }
      }
    }
    return {};
  }

 private:
  struct Arrow {
    std::size_t to;
    std::string_view kind;
    std::size_t step;  ///< that it follows from
  };
  struct Way {
    std::string text;
    std::size_t length = 0;
    std::vector<std::size_t> steps = {};
  };
  struct Step {
    std::string text;
    std::vector<std::size_t> needs;
  };

  std::size_t begin(Member member) const { return factor_ * member; }
  std::size_t end(Member member) const { return factor_ * member + factor_ - 1; }
  TxnId name(std::size_t point) const { return open_.members[point / factor_]; }
  const Transaction& transaction(Member member) const { return log_.all[open_.members[member]]; }

  void link(std::size_t from, std::size_t to, std::string_view kind, std::size_t step) {
    arrows_[from].push_back({.to = to, .kind = kind, .step = step});
  }
  void add_time(Member a, Member b) {
    if (transaction(a).ret >= transaction(b).call) return;
    if (relation_.has_time) {
      link(end(a), begin(b), "realtime", kNoStep);
    } else if (relation_.has_process && transaction(a).process == transaction(b).process) {
      link(end(a), begin(b), "process", kNoStep);
    }
  }

  // What follows if the one wrote first, as arrows.
  template <typename Visit>
  void follow(const OpenWrites::Write& first, const OpenWrites::Write& second, const Visit& visit) const {
    visit(end(first.writer), begin(second.writer), "ww");
    for (const Member reader : open_.readers_of(first)) {
      if (reader != second.writer) visit(begin(reader), end(second.writer), "rw");
    }
  }

  // A shortest cycle with one of these arrows.
  std::optional<Way> cycle_if(const OpenWrites::Write& first, const OpenWrites::Write& second) const {
    std::optional<Way> best;
    follow(first, second, [&](std::size_t from, std::size_t to, std::string_view kind) {
      auto way = way_back(from, to, kind);
      if (way && (!best || way->length < best->length)) best = std::move(way);
    });
    return best;
  }
  std::optional<Way> way_back(std::size_t from, std::size_t to, std::string_view kind) const {
    struct Seen {
      std::size_t before = 0;
      const Arrow* by = nullptr;
      bool is_there = false;
    };
    std::vector<Seen> seen(arrows_.size());
    std::vector<std::size_t> queue{to};
    seen[to].is_there = true;
    for (std::size_t at = 0; at < queue.size() && !seen[from].is_there; ++at) {
      for (const Arrow& arrow : arrows_[queue[at]]) {
        if (seen[arrow.to].is_there) continue;
        seen[arrow.to] = {.before = queue[at], .by = &arrow, .is_there = true};
        queue.push_back(arrow.to);
      }
    }
    if (!seen[from].is_there) return std::nullopt;
    Way way;
    std::string text;
    for (std::size_t at = from; at != to; at = seen[at].before) {
      const Arrow& arrow = *seen[at].by;
      if (arrow.step != kNoStep) way.steps.push_back(arrow.step);
      if (arrow.kind.empty()) continue;
      text.insert(0, fmt::format(" -{}-> T{}", arrow.kind, name(at)));
      ++way.length;
    }
    way.text = fmt::format("T{} -{}-> T{}{}", name(from), kind, name(to), text);
    return way;
  }

  // True if there is a cycle whichever was first.
  bool compare(const OpenWrites::Key& key, const OpenWrites::Write& a, const OpenWrites::Write& b) {
    const auto is_told = [&](const OpenWrites::Write& first, const OpenWrites::Write& second) {
      return std::ranges::any_of(arrows_[end(first.writer)], [&](const Arrow& arrow) {
        return arrow.step != kNoStep && arrow.to == begin(second.writer) && arrow.kind == "ww";
      });
    };
    if (is_told(a, b) || is_told(b, a)) return false;
    auto forward = cycle_if(a, b);
    auto backward = cycle_if(b, a);
    if (!forward && !backward) return false;
    const std::string on_key = fmt::format("key {}: ", to_edn(log_.key_value(key.number)));
    if (forward && backward) {
      std::vector<std::size_t> needs = std::move(forward->steps);
      needs.insert(needs.end(), backward->steps.begin(), backward->steps.end());
      steps_.push_back({.text = fmt::format("{}if T{} wrote first, {}\n  {}if T{} wrote first, {}", on_key,
                                            name(end(a.writer)), forward->text, on_key, name(end(b.writer)),
                                            backward->text),
                        .needs = std::move(needs)});
      return true;
    }
    const OpenWrites::Write& first = forward ? b : a;
    const OpenWrites::Write& second = forward ? a : b;
    Way& excluded = forward ? *forward : *backward;
    follow(first, second, [&](std::size_t from, std::size_t to, std::string_view kind) {
      link(from, to, kind, steps_.size());
    });
    steps_.push_back({.text = fmt::format("{}T{} wrote before T{}, because otherwise {}", on_key,
                                          name(end(first.writer)), name(end(second.writer)), excluded.text),
                      .needs = std::move(excluded.steps)});
    return false;
  }

  // The steps that the last one needs, and what they need.
  std::string told() const {
    std::vector<bool> is_needed(steps_.size(), false);
    is_needed.back() = true;
    for (std::size_t i = steps_.size(); i-- > 0;) {
      if (!is_needed[i]) continue;
      for (const std::size_t step : steps_[i].needs) is_needed[step] = true;
    }
    std::string text;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      if (is_needed[i]) text += "\n  " + steps_[i].text;
    }
    return text;
  }

  const TransactionLog& log_;
  Relation relation_;
  OpenWrites open_;
  std::size_t factor_;
  std::vector<std::vector<Arrow>> arrows_;  ///< by point
  std::vector<Step> steps_;
};

}  // namespace

std::string why_no_order(const TransactionLog& log, const Versions& versions, std::span<const TxnId> few,
                         Level level) {
  return Reasoner(log, versions, few, level).run();
}

}  // namespace pawl::checker
