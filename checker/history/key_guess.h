#pragma once
// Notices a history that has its keys in a field that is not read. All its objects would be checked as one.

#include <array>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "checker/history/layout.h"

namespace pawl::checker {

class KeyGuess {
 public:
  /// For a name that the reader does not know: Field::LikelyKey, Field::PossibleKey or Field::Other. Only the
  /// first name of each of the two kinds is followed.
  Field field_of(std::string_view name);
  /// The present event has this text in one of these two fields. It must last until end_event().
  void note(Field field, std::string_view text) { candidate(field).text = text; }
  bool has_candidates() const { return !candidates_[0].name.empty() || !candidates_[1].name.empty(); }
  /// `counts`: it is an invocation without a key.
  void end_event(bool counts);
  /// Empty while no field seems to hold keys.
  std::string_view found() const;

 private:
  struct Candidate {
    std::string name;
    std::string_view text;
    /// The first few.
    std::set<std::string, std::less<>> values;
    bool has_repeated = false;
  };

  Candidate& candidate(Field field) { return candidates_[field == Field::LikelyKey ? 0 : 1]; }

  std::array<Candidate, 2> candidates_;
};

}  // namespace pawl::checker
