#pragma once
// Recognises the calls that are about to change or sync the simulated disk, without making any call in the
// program.

#include <optional>
#include <string>

#include <vector>
#include "sim/linux/code/call_stacks.h"
#include "sim/linux/files/paths.h"
#include "sim/linux/site_call.h"

namespace pawl::sim::external {

class DiskCalls {
 public:
  DiskCalls(const ProcessSetup& setup, ThreadTable& threads, Descriptors& descriptors, const Paths& paths)
      : home_(setup.host != nullptr ? setup.host->mounts.front() : kNodeDirectory),
        report_paths_(setup.report_paths),
        descriptors_(descriptors),
        paths_(paths),
        stacks_(threads) {}

  /// Nothing if the thread is at another call, or at one that plainly changes nothing, such as the removal
  /// of a missing file.
  std::optional<SiteCall> call_of(Thread& thread);
  void on_exec(const Group& group) { stacks_.forget(group); }

 private:
  struct NamedFile {
    /// As in SiteCall.
    std::string path;
    bool exists = false;
  };

  /// Sets only the path and what the call does.
  std::optional<SiteCall> classify(Thread& thread);
  std::optional<SiteCall> on_descriptor(Thread& thread, int argument, bool writes_data);
  std::optional<SiteCall> on_open(const Thread& thread, int flags) const;
  std::optional<SiteCall> on_mapping(const Thread& thread) const;
  /// Nothing if the path does not lead to the simulated disk.
  std::optional<NamedFile> named_file(const Thread& thread, std::size_t path_index) const;
  std::string shown_path(const std::string& real) const;

  /// Where the program starts.
  std::string home_;
  std::vector<std::string> report_paths_;
  Descriptors& descriptors_;
  const Paths& paths_;
  CallStacks stacks_;
};

}  // namespace pawl::sim::external
