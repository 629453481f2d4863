#pragma once
// The status page's files and the document that it polls. Both --http and --rest serve them.

#include <optional>
#include <string>
#include <string_view>

#include "real/edges/http/pages.h"

namespace pawl::real::http {

inline constexpr std::string_view kStatusDocumentPath = "/ui/status.json";

/// Trusted Types without a policy make browsers refuse to parse any string as HTML.
inline constexpr std::string_view kPageSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

/// The static file at /ui or below it.
std::optional<Page> status_page_file(std::string_view path);

/// After a restore on a clock that was ahead, even new UUIDv7 idempotency keys count as expired.
bool expires_new_keys(const NodeStatus& status);

enum class ServingPort : std::uint8_t { Http, Rest };

/// JSON with integers as strings. It must never contain user data, because --http serves it to anyone.
std::string status_document(const NodeStatus& status, const Meter& meter, Instant now, ServingPort port);

}  // namespace pawl::real::http
