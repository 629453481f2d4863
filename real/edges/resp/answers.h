#pragma once
// The answers of one connection in the order of its commands, although they become known in any order. What
// is at the front goes straight to the connection's output; what is behind an unknown one waits here.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "real/redis/reply.h"
#include "real/redis/shape.h"

namespace pawl::real::resp {

/// Which of a connection's answers; never used twice.
using AnswerNumber = std::uint64_t;

class Answers {
 public:
  /// `out` gets the bytes of all answers in order; it must outlive this object.
  explicit Answers(std::string& out) : out_(&out) {}

  std::size_t waiting_count() const { return waiting_.size() - front_; }
  /// Of answers that are known and wait for one before them.
  std::size_t waiting_bytes() const { return waiting_bytes_; }
  AnswerNumber last() const { return first_ + waiting_count() - 1; }

  /// The next answer is known only later, in one piece.
  AnswerNumber expect() {
    waiting_.emplace_back();
    return last();
  }

  /// The part of the TransferWindow that an expected answer holds.
  std::size_t& reserved_bytes(AnswerNumber number) { return at(number).reserved_bytes; }

  /// The next answer is known now: `write(std::string&)` appends it.
  template <class Write>
  void add(const Write& write) {
    if (waiting_.empty()) {
      write(*out_);
    } else {
      waiting_.emplace_back();
      waiting_.back().missing = 0;
      write(waiting_.back().text);
      waiting_bytes_ += waiting_.back().text.size();
    }
  }

  /// The whole of an expected answer: `write(std::string&)` appends it.
  template <class Write>
  void settle(AnswerNumber number, const Write& write) {
    if (number == first_) {
      write(*out_);
      pop();
    } else {
      Waiting& waiting = at(number);
      write(waiting.text);
      waiting_bytes_ += waiting.text.size();
      waiting.missing = 0;
    }
  }

  /// The same with a bulk string. While it waits, the value is shared and not copied.
  void settle_with_value(AnswerNumber number, const Bytes& value) {
    if (number == first_) return settle(number, [&](std::string& out) { add_bulk(out, value.view()); });
    Waiting& waiting = at(number);
    waiting.value = value;
    waiting_bytes_ += value.size();
    waiting.missing = 0;
  }

  /// The expected answer comes in `count` parts instead, which are joined when all are there.
  void split(AnswerNumber number, std::size_t count, Join join) {
    Waiting& waiting = at(number);
    waiting.join = join;
    waiting.missing = count;
    waiting.parts.resize(count);
  }

  void settle_part(AnswerNumber number, std::size_t part, std::string text) {
    Waiting& waiting = at(number);
    waiting.parts[part] = std::move(text);
    if (--waiting.missing > 0) return;
    const std::vector<std::string> parts = std::move(waiting.parts);
    settle(number, [&, join = waiting.join](std::string& out) { add_joined(out, join, parts); });
  }

 private:
  struct Waiting {
    std::size_t missing = 1;
    std::size_t reserved_bytes = 0;
    std::string text;
    std::optional<Bytes> value;
    std::vector<std::string> parts;
    Join join = Join::Each;
  };

  /// A connection keeps room for so many between its pipelines.
  static constexpr std::size_t kKeptMax = 64;

  Waiting& at(AnswerNumber number) { return waiting_[front_ + (number - first_)]; }

  void pop() {
    for (++front_, ++first_; front_ < waiting_.size() && waiting_[front_].missing == 0; ++front_, ++first_) {
      const Waiting done = std::move(waiting_[front_]);
      done.value ? add_bulk(*out_, done.value->view()) : void(*out_ += done.text);
      waiting_bytes_ -= done.value ? done.value->size() : done.text.size();
    }
    if (front_ < waiting_count()) return;
    waiting_.erase(waiting_.begin(),
                   waiting_.begin() + static_cast<std::ptrdiff_t>(std::exchange(front_, 0)));
    if (waiting_.empty() && waiting_.capacity() > kKeptMax) waiting_.shrink_to_fit();
  }

  std::string* out_;
  /// Those before `front_` are done. It is empty if all are.
  std::vector<Waiting> waiting_;
  std::size_t front_ = 0;
  std::size_t waiting_bytes_ = 0;
  AnswerNumber first_ = 1;
};

}  // namespace pawl::real::resp
