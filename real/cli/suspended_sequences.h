#pragma once
// Finds and restarts the sequences that a restore suspended (core/recovery/suspension.h).

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "real/grpc/program_session.h"

namespace pawl::real::cli {

class SuspendedSequences {
 public:
  /// `timeout` is for each request.
  SuspendedSequences(api::Session& session, Duration timeout) : session_(session), timeout_(timeout) {}

  /// Sets the next value, which must be beyond every known one. Returns whether it created the sequence.
  std::expected<bool, Error> restart(const std::string& name, std::int64_t next);

  struct Skipped {
    std::uint64_t resumed = 0;
    /// These have too few values left, and stay suspended.
    std::vector<std::string> too_short;
  };
  /// Restarts each of them `count` values after its last known one.
  std::expected<Skipped, Error> skip(std::uint64_t count);

  /// The first ones by name. If there is none, it ends the suspension.
  std::expected<std::vector<machine::Sequence>, Error> list(std::size_t limit);

  /// The revision that tells a suspended sequence from an exhausted one; 0 if none is suspended.
  std::expected<std::uint64_t, Error> read_mark();

 private:
  /// Gets the suspended sequences of one page, and returns whether to continue.
  using VisitPage = std::function<std::expected<bool, Error>(const std::vector<machine::Sequence>&)>;

  std::expected<void, Error> for_each_page(const VisitPage& visit);
  std::expected<machine::Transaction, Error> plan_restart(const std::string& name, std::int64_t next);
  machine::Outcome call(client::Content content);

  api::Session& session_;
  Duration timeout_;
  /// As last read; 0 if there is none.
  std::uint64_t mark_ = 0;
};

}  // namespace pawl::real::cli
