#include "real/healing/outvoted.h"

#include <fmt/format.h>

namespace pawl::real {
namespace {

constexpr const char* kOutvotedFile = "outvoted";

Failure with_advice(const Folder& folder, std::string_view what) {
  return {kExitDisk,
          fmt::format("{}, so it answers nothing from it; move its data folder away and start it with --join "
                      "and the others' addresses: it gets their state. If its memory or another version was "
                      "to blame, remove {} instead: it makes its state anew from its disk, and is compared "
                      "again. If all members ended so, nobody knows who is right: remove that file of the "
                      "one that you trust, and go on from its folder with pawld recover",
                      what, folder.path_of(kOutvotedFile))};
}

}  // namespace

Failure mark_outvoted(const Folder& folder, LogIndex index) {
  const std::string what =
      fmt::format("at entry {} this node's state was not that of the other members", index.value);
  Failure failure = with_advice(folder, what);
  if (const auto written = folder.write(kOutvotedFile, what + "\n"); !written)
    failure.what += fmt::format(" (its next start will not know: {})", written.error().what);
  return failure;
}

std::expected<void, Failure> refuse_if_outvoted(const Folder& folder) {
  const auto text = read_file(folder.path_of(kOutvotedFile));
  if (!text) return std::unexpected(text.error());
  if (!*text) return {};
  return std::unexpected(with_advice(folder, (*text)->substr(0, (*text)->find('\n'))));
}

}  // namespace pawl::real
