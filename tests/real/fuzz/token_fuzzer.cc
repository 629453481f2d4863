// Transaction tokens and watch cursors. The fuzzer gets a valid checksum, as any client can compute one. What
// decodes encodes to something that decodes again, and can be committed.

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <cstdlib>

#include "core/client/watch_cursor.h"
#include "core/machine/validate.h"
#include "core/wire/crc32c.h"
#include "real/api/transaction_token.h"

namespace pawl::real::api {
namespace {

void check_token(const std::string& token) {
  const auto decoded = decode_token(token);
  if (!decoded) return;
  const auto again = decode_token(encode_token(decoded->transaction));
  const transactions::Optimistic& work = decoded->transaction.work;
  if (!again || again->transaction.work.state().work.steps != work.state().work.steps) std::abort();
  std::ignore = machine::validate(machine::Request{{}, work.commit(work.receipt(false))});
}

void fuzz(std::string_view bytes) {
  check_token(std::string(bytes));
  const std::string body = absl::WebSafeBase64Escape(std::string(bytes));
  check_token(fmt::format("t1.{:08x}.{}", wire::crc32c(0, body), body));
  check_token(fmt::format("t2.{:08x}.{}~", wire::crc32c(0, body), body));
  std::ignore = decode_position(bytes);
  for (const std::size_t groups : {1U, 16U})
    if (const auto positions = client::decode_cursor(0, groups, bytes))
      if (positions->size() != groups || client::encode_cursor(0, *positions) != bytes) std::abort();
}

}  // namespace
}  // namespace pawl::real::api

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  pawl::real::api::fuzz(bytes);
  return 0;
}
