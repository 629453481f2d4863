#include "sim/linux/tracing/call_filter.h"

#include <seccomp.h>
#include <sys/mman.h>

#include <cerrno>
#include <memory>
#include <optional>
#include <set>

#include "sim/linux/call_table.h"
#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {
namespace {

/// The values between two excluded ones are allowed one by one.
constexpr std::uint32_t kListedValueMax = 32;

void require_seccomp(int result) {
  if (result < 0) errno = -result;
  require_success(result >= 0, "building the seccomp filter");
}

/// Nothing if the program must stop.
std::optional<std::uint32_t> action_of(const CallRow& row, FilterKind kind) {
  if (row.treatment == Treatment::PassedOn || (row.is_for_hosts && kind == FilterKind::Plain))
    return SCMP_ACT_ALLOW;
  if (row.treatment == Treatment::Ignored || row.treatment == Treatment::Replaced)
    return SCMP_ACT_ERRNO(static_cast<std::uint32_t>(row.error));
  return std::nullopt;
}

bool can_both_match(const CallRow& one, const CallRow& other) {
  for (const ArgumentTest& a : one.selector.tests)
    for (const ArgumentTest& b : other.selector.tests)
      if (a.index == b.index && ((a.value ^ b.value) & a.mask & b.mask) != 0) return false;
  return true;
}

/// One rule cannot test an argument twice, so each of these conditions needs a rule of its own.
std::vector<scmp_arg_cmp> all_values_but(unsigned index, const std::set<std::uint32_t>& excluded) {
  std::vector<scmp_arg_cmp> conditions{{index, SCMP_CMP_LT, *excluded.begin(), 0},
                                       {index, SCMP_CMP_GT, *excluded.rbegin(), 0}};
  for (std::uint32_t value = *excluded.begin(); value < *excluded.rbegin(); ++value)
    if (!excluded.contains(value)) conditions.push_back({index, SCMP_CMP_EQ, value, 0});
  return conditions;
}

/// Seccomp's rules have no order. So a row gets none if an earlier one could decide otherwise, and is left to
/// the dispatch.
void add_rule(scmp_filter_ctx filter, FilterKind kind, const CallRow& row, int call) {
  const std::optional<std::uint32_t> action = action_of(row, kind);
  if (!action) return;
  std::set<std::uint32_t> excluded;
  const std::vector<ArgumentTest>& first_tests = rows_of(call).front()->selector.tests;
  for (const CallRow* earlier : rows_of(call)) {
    if (earlier == &row) break;
    if (action_of(*earlier, kind) == action || !can_both_match(*earlier, row)) continue;
    // Rules can exclude two values of one argument. That is enough for the calls that are frequent at
    // start-up.
    const std::vector<ArgumentTest>& tests = earlier->selector.tests;
    if (rows_of(call).size() > 3 || !row.selector.tests.empty() || tests.size() != 1 ||
        tests[0].mask != UINT32_MAX || tests[0].index != first_tests[0].index ||
        (!excluded.empty() && std::max(tests[0].value, *excluded.begin()) > kListedValueMax))
      return;
    excluded.insert(tests[0].value);
  }
  if (!excluded.empty()) {
    for (const scmp_arg_cmp& condition :
         all_values_but(static_cast<unsigned>(first_tests[0].index), excluded))
      require_seccomp(seccomp_rule_add_array(filter, *action, call, 1, &condition));
    return;
  }
  std::vector<scmp_arg_cmp> conditions;
  for (const ArgumentTest& test : row.selector.tests)
    conditions.push_back({static_cast<unsigned>(test.index), SCMP_CMP_MASKED_EQ, test.mask, test.value});
  require_seccomp(seccomp_rule_add_array(filter, *action, call, static_cast<unsigned>(conditions.size()),
                                         conditions.data()));
}

std::vector<sock_filter> build_filter(FilterKind kind) {
  const std::unique_ptr<void, void (*)(scmp_filter_ctx)> filter(seccomp_init(SCMP_ACT_TRACE(0)),
                                                                seccomp_release);
  require_seccomp(filter ? 0 : -ENOSYS);
  for (const CallSection& section : call_table())
    for (const CallRow& row : section.rows)
      for (const int call : call_numbers(row.selector)) add_rule(filter.get(), kind, row, call);

  const FileDescriptor file(memfd_create("pawl-filter", MFD_CLOEXEC));
  require_success(file.is_open(), "memfd_create");
  require_seccomp(seccomp_export_bpf(filter.get(), file.get()));
  std::vector<sock_filter> code(BPF_MAXINSNS);
  const ssize_t size = pread(file.get(), code.data(), code.size() * sizeof(sock_filter), 0);
  require_success(size > 0, "reading the seccomp filter");
  code.resize(static_cast<std::size_t>(size) / sizeof(sock_filter));
  return code;
}

}  // namespace

const std::vector<sock_filter>& call_filter(FilterKind kind) {
  static const std::vector<sock_filter> plain = build_filter(FilterKind::Plain);
  static const std::vector<sock_filter> networked = build_filter(FilterKind::Networked);
  return kind == FilterKind::Plain ? plain : networked;
}

}  // namespace pawl::sim::external
