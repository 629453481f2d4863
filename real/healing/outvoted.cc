#include "real/healing/outvoted.h"

#include <fmt/format.h>

namespace pawl::real {
namespace {

constexpr const char* kOutvotedFile = "outvoted";

Failure with_advice(const Folder& folder, std::string_view what) {
  return {
      kExitDisk,
      fmt::format(
          "state diverged: {}, so the node refuses to serve; move its data directory aside and start it with "
          "--join and the other members' addresses to rebuild it from its peers. If faulty memory or a "
          "different pawld version was the cause, delete {} instead: the node then reloads its state from "
          "disk and is compared again. If all members stopped this way, the correct state is unknown: delete "
          "that file on the member you trust and run `pawld recover` on its data directory",
          what, folder.path_of(kOutvotedFile))};
}

}  // namespace

Failure mark_outvoted(const Folder& folder, LogIndex index) {
  const std::string what =
      fmt::format("at entry {} this node's state was not that of the other members", index.value);
  if (folder.is_in_memory())
    return {kExitDisk,
            fmt::format("state diverged: {}; restart the node to rebuild it from its peers", what)};
  Failure failure = with_advice(folder, what);
  if (const auto written = folder.write(kOutvotedFile, what + "\n"); !written)
    failure.what +=
        fmt::format(" (the divergence could not be recorded for the next start: {})", written.error().what);
  return failure;
}

std::expected<void, Failure> refuse_if_outvoted(const Folder& folder) {
  const auto text = read_file(folder.path_of(kOutvotedFile));
  if (!text) return std::unexpected(text.error());
  if (!*text) return {};
  return std::unexpected(with_advice(folder, (*text)->substr(0, (*text)->find('\n'))));
}

}  // namespace pawl::real
