#pragma once
// A request and its reply, as text.

#include <cstdint>
#include <optional>
#include <string>

namespace pawl::sim::external {

/// The text of a request or a reply is kept whole up to this size.
inline constexpr std::size_t kPayloadSizeMax = 8U << 10U;

/// What a request has in common with those that differ only in literals and IDs.
struct RequestKind {
  enum class Role : std::uint8_t {
    Write,
    Read,
    /// It ends a transaction, and is known by the statement before it.
    Commit,
    /// It begins or abandons a transaction.
    Boundary,
    /// Such as a login or a ping.
    Upkeep,
  };
  Role role = Role::Upkeep;
  std::string name{};
  /// Names may still hold IDs that look like words. Those that may differ in nothing else share this.
  std::string family{};
};

/// What a property can read of an exchange of HTTP.
struct HttpParts {
  std::string method_and_target;
  /// In the texts of the exchange.
  std::size_t request_body_at = 0;
  std::size_t reply_body_at = 0;
  /// 0 until the final response has begun.
  std::uint32_t status = 0;
  bool has_whole_reply = false;
};

struct Exchange {
  /// Never Role::Commit: that takes the role of its statement.
  RequestKind kind;
  /// Both are printable lines, and grow as their bytes are sent.
  std::string request{};
  std::string reply{};
  /// Of a commit: the last write of its transaction, or else the last read.
  std::string commits{};
  /// Its reply is a site.
  bool is_watched = false;
  std::optional<HttpParts> http{};

  bool can_be_site() const {
    return kind.role == RequestKind::Role::Write || kind.role == RequestKind::Role::Read;
  }
  /// The start of the request, and of what it commits.
  std::string summary(std::size_t size_max) const;
};

}  // namespace pawl::sim::external
