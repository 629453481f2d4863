#pragma once
// Values under numbers that stay theirs until they go. They lie close together: a million of them grow
// without a copy of all, and a number takes half the room of a pointer. What points to a value is valid until
// one is inserted.

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace pawl::machine {

template <class T>
class Slab {
 public:
  /// Its number is one that is free, or the next.
  std::uint32_t insert(T value) {
    if (!free_.empty()) {
      const std::uint32_t number = free_.back();
      free_.pop_back();
      (*this)[number] = std::move(value);
      return number;
    }
    const std::uint32_t number = end_++;
    if (number % kChunk == 0) {
      // The first ones grow as they come: most tables are small.
      chunks_.emplace_back();
      if (number > 0) chunks_.back().reserve(kChunk);
    }
    chunks_.back().push_back(std::move(value));
    return number;
  }

  /// Takes all values of another one, and moves few of them. Nothing was erased from either; the numbers of
  /// both may change.
  void take(Slab other) {
    std::array rests{take_rest(), other.take_rest()};
    for (std::vector<T>& chunk : other.chunks_) chunks_.push_back(std::move(chunk));
    end_ += other.end_;
    for (std::vector<T>& rest : rests)
      for (T& value : rest) insert(std::move(value));
  }

  /// What held this number holds nothing from now on.
  void erase(std::uint32_t number) {
    (*this)[number] = T{};
    free_.push_back(number);
  }

  T& operator[](std::uint32_t number) { return chunks_[number / kChunk][number % kChunk]; }
  const T& operator[](std::uint32_t number) const { return chunks_[number / kChunk][number % kChunk]; }

  /// Behind the largest number that was ever in use.
  std::uint32_t end() const { return end_; }
  std::size_t count() const { return end_ - free_.size(); }

 private:
  static constexpr std::uint32_t kChunk = 1024;

  /// What fills no whole chunk.
  std::vector<T> take_rest() {
    if (end_ % kChunk == 0) return {};
    std::vector<T> rest = std::move(chunks_.back());
    chunks_.pop_back();
    end_ -= end_ % kChunk;
    return rest;
  }

  std::vector<std::vector<T>> chunks_;
  std::vector<std::uint32_t> free_;
  std::uint32_t end_ = 0;
};

}  // namespace pawl::machine
