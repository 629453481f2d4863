#include "core/machine/requests/packed_answer.h"

#include <bit>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {
namespace {

enum class Shape : std::uint8_t { Boxed, Alone, ThenSteps, ElseSteps };
enum class ReplyKind : std::uint8_t { End, Write, RangeDeletion };

struct PackedNumbers {
  std::int64_t first;
  std::int64_t increment;
  std::uint64_t revision;
  std::uint64_t incarnation;
};

/// The last of `count` numbers. It wraps, so that corrupt input gives the same result everywhere.
std::int64_t last_of(std::int64_t first, std::int64_t count, std::int64_t increment) {
  const std::uint64_t steps = static_cast<std::uint64_t>(count) - 1;
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(first) +
                                   steps * static_cast<std::uint64_t>(increment));
}

/// Writes numbers with seven bits to a byte. The steps of a transaction mostly have one revision and one
/// timestamp, so each is written as its difference from the one before.
class ReplyPacker {
 public:
  explicit ReplyPacker(std::span<std::uint8_t> bytes) : rest_(bytes) {}

  /// False once something has not fitted.
  bool fits() const { return fits_; }

  void add_number(std::uint64_t number) {
    do {
      fits_ = fits_ && !rest_.empty();
      if (!fits_) return;
      rest_.front() = static_cast<std::uint8_t>((number & 0x7fU) | (number > 0x7fU ? 0x80U : 0U));
      rest_ = rest_.subspan(1);
      number >>= 7U;
    } while (number != 0);
  }

  /// The bindings name every field, so that a new one cannot be dropped unnoticed.
  void add_reply(const auto& answer) {
    if (const auto* write = store::reply_as<store::WriteReply>(answer)) {
      const auto& [applied, existed, revision, timestamp, previous, key, number, size] = *write;
      fits_ = fits_ && !previous && key.empty() && number.empty();
      add_head(ReplyKind::Write, applied, existed, revision, timestamp);
      add_number(size);
    } else if (const auto* deletion = store::reply_as<store::DeleteRangeReply>(answer)) {
      const auto& [deleted, revision, timestamp, previous, exceeds, history_bytes, history_limit] = *deletion;
      fits_ = fits_ && previous.empty();
      add_head(ReplyKind::RangeDeletion, exceeds, false, revision, timestamp);
      for (const std::uint64_t number : {deleted, history_bytes, history_limit}) add_number(number);
    } else {
      fits_ = false;
    }
  }

 private:
  void add_head(ReplyKind kind, bool first, bool second, std::uint64_t revision, std::uint64_t timestamp) {
    add_number(std::to_underlying(kind) | (first ? 4U : 0U) | (second ? 8U : 0U));
    add_number(revision ^ std::exchange(revision_, revision));
    add_number(timestamp ^ std::exchange(timestamp_, timestamp));
  }

  std::span<std::uint8_t> rest_;
  bool fits_ = true;
  std::uint64_t revision_ = 0;
  std::uint64_t timestamp_ = 0;
};

class ReplyUnpacker {
 public:
  explicit ReplyUnpacker(std::span<const std::uint8_t> bytes) : rest_(bytes) {}

  /// 0 at the end.
  std::uint64_t take_number() {
    std::uint64_t number = 0;
    for (unsigned shift = 0; !rest_.empty(); shift += 7) {
      const std::uint8_t byte = rest_.front();
      rest_ = rest_.subspan(1);
      number |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80U) break;
    }
    return number;
  }

  /// None at the end.
  std::optional<StoreResult> take_reply() {
    const std::uint64_t head = take_number();
    const auto kind = static_cast<ReplyKind>(head & 3U);
    if (kind == ReplyKind::End) return std::nullopt;
    revision_ ^= take_number();
    timestamp_ ^= take_number();
    if (kind == ReplyKind::Write)
      return store::result({store::WriteReply{.applied = (head & 4U) != 0,
                                              .existed = (head & 8U) != 0,
                                              .revision = revision_,
                                              .timestamp = timestamp_,
                                              .size = take_number()}});
    return store::result({store::DeleteRangeReply{.deleted = take_number(),
                                                  .revision = revision_,
                                                  .timestamp = timestamp_,
                                                  .exceeds_history = (head & 4U) != 0,
                                                  .history_bytes = take_number(),
                                                  .history_limit = take_number()}});
  }

 private:
  std::span<const std::uint8_t> rest_;
  std::uint64_t revision_ = 0;
  std::uint64_t timestamp_ = 0;
};

}  // namespace

std::optional<PackedAnswer> PackedAnswer::of(const Reserved& numbers) {
  if (numbers.count == 0 || numbers.last != last_of(numbers.first, numbers.count, numbers.increment))
    return std::nullopt;
  PackedAnswer packed;
  packed.count_ = numbers.count;
  packed.body_ = std::bit_cast<Body>(
      PackedNumbers{numbers.first, numbers.increment, numbers.revision, numbers.incarnation});
  return packed;
}

std::optional<PackedAnswer> PackedAnswer::of(const Outcome& answer) {
  if (!answer) return std::nullopt;
  if (const auto* numbers = std::get_if<Reserved>(&*answer)) return of(*numbers);
  PackedAnswer packed;
  ReplyPacker packer(packed.body_);
  if (const auto* done = std::get_if<Transacted>(&*answer)) {
    packer.add_number(std::to_underlying(done->branch == Branch::Then ? Shape::ThenSteps : Shape::ElseSteps));
    for (const StepAnswer& step : done->answers) packer.add_reply(step);
  } else {
    packer.add_number(std::to_underlying(Shape::Alone));
    packer.add_reply(*answer);
  }
  return packer.fits() ? std::optional(packed) : std::nullopt;
}

PackedAnswer PackedAnswer::in_box(std::uint32_t number) {
  PackedAnswer packed;
  ReplyPacker packer(packed.body_);
  packer.add_number(std::to_underlying(Shape::Boxed));
  packer.add_number(number);
  return packed;
}

std::optional<std::uint32_t> PackedAnswer::box() const {
  ReplyUnpacker unpacker(body_);
  if (count_ != 0 || static_cast<Shape>(unpacker.take_number()) != Shape::Boxed) return std::nullopt;
  return static_cast<std::uint32_t>(unpacker.take_number());
}

Outcome PackedAnswer::unpack() const {
  if (count_ != 0) {
    const auto [first, increment, revision, incarnation] = std::bit_cast<PackedNumbers>(body_);
    return Reserved{.first = first,
                    .last = last_of(first, count_, increment),
                    .count = count_,
                    .increment = increment,
                    .revision = revision,
                    .incarnation = incarnation};
  }
  ReplyUnpacker unpacker(body_);
  const auto shape = static_cast<Shape>(unpacker.take_number());
  PAWL_CHECK(shape != Shape::Boxed);
  if (shape == Shape::Alone) return *unpacker.take_reply();
  Transacted done{.answers = {}, .branch = shape == Shape::ThenSteps ? Branch::Then : Branch::Else};
  while (auto reply = unpacker.take_reply()) done.answers.emplace_back(*std::move(reply));
  return done;
}

}  // namespace pawl::machine
