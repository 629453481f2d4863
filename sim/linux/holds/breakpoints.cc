#include "sim/linux/holds/breakpoints.h"

namespace pawl::sim::external {

void Breakpoints::remove_all(Reason reason) {
  for (const auto& [where, reasons] : std::map(reasons_)) remove(where, reason);
}

unsigned Breakpoints::reasons_at(CodeAddress where) const {
  const auto found = reasons_.find(where);
  return found == reasons_.end() ? 0 : found->second;
}

std::vector<CodeAddress> Breakpoints::all_in(CodeFile* file) const {
  std::vector<CodeAddress> all;
  for (auto each = reasons_.lower_bound({file, 0}); each != reasons_.end() && each->first.file == file;
       ++each)
    all.push_back(each->first);
  return all;
}

void Breakpoints::change(CodeAddress where, unsigned reasons) {
  if (reasons == reasons_at(where)) return;
  changes_.push_back(where);
  if (reasons == 0)
    reasons_.erase(where);
  else
    reasons_[where] = reasons;
}

}  // namespace pawl::sim::external
