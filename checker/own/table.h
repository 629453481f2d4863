#pragma once
// A model as a table, in EDN or JSON:
//
//   {:start free
//    :steps [{:in free,      :do acquire, :by ?p, :then [held ?p]}
//            {:in [held ?p], :do release, :by ?p, :then free}
//            {:do ping}]}
//
// A step: in this state, this function, called with this value, by this process, answers this, and then the
// state is that. What is not said may be anything, and the state stays; a word that begins with ? stands for
// any value, the same one wherever it is in the step. Every step that fits is possible.

#include <expected>
#include <string>
#include <string_view>

#include "checker/history/event.h"
#include "checker/own/own_model.h"

namespace pawl::checker {

inline constexpr std::size_t kTableBytesMax = std::size_t{4} << 20;

/// The table in `text`. An error says what is wrong and what would be right. `name` is the model's if the
/// table does not have one.
std::expected<OwnModel, Damage> read_table(std::string_view text, std::string name);

}  // namespace pawl::checker
