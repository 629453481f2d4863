// PostgreSQL's protocol, version 3. A request is a simple query, or all that an extended one sends up to its
// Sync.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <vector>

#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {
namespace {

// The first message of a client has one of these after its length.
constexpr std::uint64_t kPostgresMajorVersion = 3;
constexpr std::uint64_t kTlsRequest = 80'877'103;
constexpr std::uint64_t kGssRequest = 80'877'104;

bool asks_for_encryption(std::uint64_t code) { return code == kTlsRequest || code == kGssRequest; }

/// A message does not say of which type a binary value is, so its size must.
std::string postgres_value(FieldReader& fields) {
  constexpr std::size_t kUuidSize = 16;
  const std::uint64_t size = fields.big_endian(4);
  if (size == UINT32_MAX) return "NULL";
  const std::string_view value = fields.bytes(size);
  FieldReader number(value);
  if (is_text(value)) return readable(value);
  if (size == 1 || size == 2 || size == 4 || size == 8)
    return std::to_string(with_sign(number.big_endian(size), size));
  if (size != kUuidSize) return readable(value);
  std::vector<std::string> groups;
  for (const std::size_t bytes : {4U, 2U, 2U, 2U, 6U})
    groups.push_back(fmt::format("{:0{}x}", number.big_endian(bytes), 2 * bytes));
  return fmt::format("{}", fmt::join(groups, "-"));
}

std::vector<std::string> postgres_values(FieldReader& fields) {
  std::vector<std::string> values(fields.big_endian(2));
  for (std::string& value : values) value = postgres_value(fields);
  return values;
}

void add_postgres_error(FieldReader& fields, Transcript& transcript) {
  std::map<char, std::string_view> parts;
  for (std::string_view part = fields.terminated(); !part.empty(); part = fields.terminated())
    parts[part.front()] = part.substr(1);
  transcript.set_result(result_of_sql_state(parts['C']));
  transcript.add_to_reply(readable(fmt::format("{} {}: {}{}{}", parts['S'], parts['C'], parts['M'],
                                               parts['D'].empty() ? "" : ". ", parts['D'])),
                          " ");
}

class Postgres final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    if (side == Side::Server && std::exchange(awaits_encryption_, false)) {
      // Anything else accepts it, and leaves this protocol with the client's next bytes.
      is_encrypted_ = bytes.front() != 'N';
      return 1;
    }
    if (is_encrypted_) throw OtherProtocol{};
    const std::size_t type_size = side == Side::Client && !has_started_ ? 0 : 1;
    if (bytes.size() < type_size + 4) return 0;
    const std::uint64_t length = FieldReader(bytes.substr(type_size)).big_endian(4);
    if (length < 4) throw OtherProtocol{};
    if (bytes.size() < type_size + length) return 0;
    FieldReader fields(bytes.substr(type_size + 4, length - 4));
    if (type_size == 0)
      read_startup(fields, transcript);
    else if (side == Side::Client)
      read_request(bytes.front(), fields, transcript);
    else
      read_reply(bytes.front(), fields, transcript);
    return type_size + length;
  }

 private:
  void read_startup(FieldReader& fields, Transcript& transcript) {
    awaits_encryption_ = asks_for_encryption(fields.big_endian(4));
    if (awaits_encryption_) return;
    has_started_ = true;
    std::string text = "log in";
    for (std::string_view name = fields.terminated(); !name.empty(); name = fields.terminated())
      if (const std::string_view value = fields.terminated(); name == "user" || name == "database") {
        text += fmt::format(" {}={}", name, readable(value));
        transcript.secrets().add_name(value);
      }
    transcript.begin_request({}, text);
  }

  void read_request(char type, FieldReader& fields, Transcript& transcript) {
    switch (type) {
      case 'Q': {
        const std::string_view sql = fields.terminated();
        return transcript.begin_statement(kind_of_statement(sql), sql.empty() ? ";" : readable(sql));
      }
      case 'P': {
        last_parsed_ = fields.terminated();
        statements_[last_parsed_] = fields.terminated();
        return;
      }
      case 'B': return read_bind(fields, transcript);
      case 'S': return read_sync(transcript);
      case 'F': transcript.begin_request({}, "call a function"); return;
      case 'p':
        if (std::exchange(awaits_password_, false)) transcript.secrets().add_value(fields.terminated());
        return;
      case 'd': return transcript.add_to_request(' ' + readable(fields.rest()));
      case 'X': transcript.begin_request({}, "log out", Transcript::Reply::None); return;
      default: return;
    }
  }

  void read_bind(FieldReader& fields, Transcript& transcript) {
    fields.terminated();
    const std::string& sql = statements_[std::string(fields.terminated())];
    fields.bytes(2 * fields.big_endian(2));
    std::string text = readable(sql);
    std::size_t number = 0;
    for (const std::string& value : postgres_values(fields)) {
      text += number++ == 0 ? " with " : ", ";
      text += fmt::format("${} = {}", number, value);
    }
    RequestKind kind = kind_of_statement(sql);
    // Some drivers send BEGIN with the first statement, and await one reply for both.
    const bool is_boundary = kind.role == RequestKind::Role::Boundary;
    if (is_in_batch_) return transcript.add_to_request("; " + text);
    transcript.begin_statement(std::move(kind), text,
                               is_boundary ? Transcript::Reply::None : Transcript::Reply::InOrder);
    is_in_batch_ = !is_boundary;
    follows_boundary_ = is_boundary;
  }

  void read_sync(Transcript& transcript) {
    const bool follows_boundary = std::exchange(follows_boundary_, false);
    if (std::exchange(is_in_batch_, false)) return;
    const std::string parsed = std::exchange(last_parsed_, {});
    transcript.begin_request({}, follows_boundary ? "sync" : "prepare " + readable(statements_[parsed]));
  }

  void read_reply(char type, FieldReader& fields, Transcript& transcript) {
    constexpr std::uint64_t kAsksForClearText = 3;
    switch (type) {
      case 'R': awaits_password_ = fields.big_endian(4) == kAsksForClearText; return;
      case 'D':
        if (transcript.is_reply_full()) return;
        return transcript.add_to_reply(fmt::format("({})", fmt::join(postgres_values(fields), ", ")), " ");
      case 'C': return transcript.add_to_reply(readable(fields.terminated()), " ");
      case 'E': return add_postgres_error(fields, transcript);
      case 'd': return transcript.add_to_reply(readable(fields.rest()), " ");
      case 'A': {
        fields.bytes(4);
        const std::string_view channel = fields.terminated();
        return transcript.add_unasked(readable(fmt::format("NOTIFY {} {}", channel, fields.terminated())));
      }
      case 'Z':
        if (const auto awaited = transcript.awaited(); awaited && awaited->reply.empty())
          transcript.add_to_reply("ready");
        transcript.set_transaction_state(fields.bytes(1) != "I");
        return transcript.end_reply();
      default: return;
    }
  }

  bool awaits_encryption_ = false;
  bool is_encrypted_ = false;
  bool awaits_password_ = false;
  bool has_started_ = false;
  /// By name.
  std::map<std::string, std::string> statements_;
  std::string last_parsed_;
  /// A request has begun, and its Sync is still to come.
  bool is_in_batch_ = false;
  bool follows_boundary_ = false;
};

}  // namespace

Match match_postgres(Side side, std::string_view bytes) {
  // The first message is short, so its length begins with two zeros.
  if (side != Side::Client || match_start(bytes, std::string_view("\0\0", 2)) == Match::No) return Match::No;
  if (bytes.size() < 8) return Match::NeedsMore;
  FieldReader fields(bytes);
  const std::uint64_t length = fields.big_endian(4);
  const std::uint64_t code = fields.big_endian(4);
  if (asks_for_encryption(code)) return length == 8 ? Match::Yes : Match::No;
  if (code >> 16U != kPostgresMajorVersion) return Match::No;
  if (bytes.size() < length) return Match::NeedsMore;
  return bytes.substr(0, length).contains(std::string_view("user\0", 5)) ? Match::Yes : Match::No;
}

std::unique_ptr<Protocol> make_postgres() { return std::make_unique<Postgres>(); }

}  // namespace pawl::sim::external
