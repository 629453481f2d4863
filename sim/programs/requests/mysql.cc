// The protocol of MySQL and MariaDB, with text and prepared statements.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <bit>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kPacketHeadSize = 4;
/// A packet of this size is continued by the next.
constexpr std::uint64_t kPacketSizeMax = 0xff'ffff;

// Capabilities of a client.
constexpr std::uint64_t kCompresses = 0x20;
constexpr std::uint64_t kUsesTls = 0x800;
constexpr std::uint64_t kOmitsEof = 0x100'0000;
constexpr std::uint64_t kHasQueryAttributes = 0x800'0000;

/// These errors have a general SQLSTATE, but a sound server gives them: a database or an index that exists, a
/// lock that is taken, and a failed check.
constexpr std::array<std::uint64_t, 6> kMysqlRefusals{1007, 1061, 1205, 3572, 3819, 1020};

enum MysqlCommand : std::uint8_t {
  kQuit = 1,
  kQuery = 3,
  kPrepare = 22,
  kExecute = 23,
  kSendLongData = 24,
  kCloseStatement = 25
};
/// The first byte of a server's packet.
enum MysqlMark : std::uint8_t { kOkPacket = 0, kNullValue = 0xfb, kEofPacket = 0xfe, kErrorPacket = 0xff };

std::uint64_t encoded_number(FieldReader& fields) {
  const std::uint64_t first = fields.little_endian(1);
  return first < 0xfc ? first : fields.little_endian(first == 0xfc ? 2 : first == 0xfd ? 3 : 8);
}

std::string_view encoded_string(FieldReader& fields) { return fields.bytes(encoded_number(fields)); }

/// A parameter, or a column of a prepared statement's row.
std::string binary_value(FieldReader& fields, std::uint64_t type) {
  const auto integer = [&](std::size_t size) {
    return std::to_string(with_sign(fields.little_endian(size), size));
  };
  switch (type) {
    case 1: return integer(1);
    case 2:
    case 13: return integer(2);
    case 3:
    case 9: return integer(4);
    case 8: return integer(8);
    case 4:
      return fmt::format("{}", std::bit_cast<float>(static_cast<std::uint32_t>(fields.little_endian(4))));
    case 5: return fmt::format("{}", std::bit_cast<double>(fields.little_endian(8)));
    case 6: return "NULL";
    default: return readable(encoded_string(fields));
  }
}

/// `nulls` has a bit for each, from `first_bit` on.
std::string binary_values(FieldReader& fields, const std::vector<std::uint64_t>& types,
                          std::string_view nulls, std::size_t first_bit) {
  std::vector<std::string> values;
  for (const std::uint64_t type : types) {
    const std::size_t bit = first_bit + values.size();
    const bool is_null = (static_cast<unsigned char>(nulls[bit / 8]) >> (bit % 8) & 1U) != 0;
    values.push_back(is_null ? "NULL" : binary_value(fields, type));
  }
  return fmt::format("({})", fmt::join(values, ", "));
}

class Mysql final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    if (has_switched_) throw OtherProtocol{};
    if (bytes.size() < kPacketHeadSize) return 0;
    FieldReader head(bytes);
    const std::uint64_t size = head.little_endian(3);
    const bool begins_command = head.little_endian(1) == 0;
    if (size == kPacketSizeMax) throw OtherProtocol{};
    if (head.rest().size() < size) return 0;
    FieldReader fields(head.bytes(size));
    if (side == Side::Server && !commands_.empty()) read_reply(fields, transcript);
    if (side == Side::Client && capabilities_ == 0)
      read_login(fields, transcript);
    else if (side == Side::Client && begins_command)
      read_command(fields, transcript);
    return kPacketHeadSize + size;
  }

 private:
  struct Statement {
    std::string sql{};
    std::vector<std::uint64_t> parameter_types{};
    std::vector<std::uint64_t> column_types{};
  };
  struct Command {
    /// Nothing: the login.
    std::optional<std::uint64_t> code{};
    std::shared_ptr<Statement> statement = std::make_shared<Statement>();
  };
  enum class Stage : std::uint8_t { Start, Definitions, Rows };

  void read_login(FieldReader& fields, Transcript& transcript) {
    capabilities_ = fields.little_endian(4);
    has_switched_ = (capabilities_ & kUsesTls) != 0;
    if (has_switched_) return;
    fields.bytes(28);
    const std::string_view user = fields.terminated();
    transcript.secrets().add_name(user);
    transcript.begin_request({}, "log in user=" + readable(user));
    commands_.emplace_back();
  }

  void read_command(FieldReader& fields, Transcript& transcript) {
    Command command{fields.little_endian(1)};
    switch (*command.code) {
      case kQuit: transcript.begin_request({}, "log out", Transcript::Reply::None); return;
      case kSendLongData:
      case kCloseStatement: return;
      case kQuery:
        if ((capabilities_ & kHasQueryAttributes) != 0) {
          Statement attributes{.parameter_types = std::vector<std::uint64_t>(fields.little_endian(1))};
          fields.bytes(1);
          parameters_of(attributes, fields);
        }
        transcript.begin_statement(kind_of_statement(fields.rest()), readable(fields.rest()));
        break;
      case kPrepare:
        command.statement->sql = fields.rest();
        statements_[kLatestStatement] = command.statement;
        transcript.begin_request({}, "prepare " + readable(fields.rest()));
        break;
      case kExecute: command.statement = read_execute(fields, transcript); break;
      default: transcript.begin_request({}, fmt::format("command {}", *command.code));
    }
    commands_.push_back(std::move(command));
  }

  std::shared_ptr<Statement> read_execute(FieldReader& fields, Transcript& transcript) {
    const auto known = statements_.find(fields.little_endian(4));
    if (known == statements_.end()) throw OtherProtocol{};
    Statement& statement = *known->second;
    fields.bytes(5);
    if ((capabilities_ & kHasQueryAttributes) != 0 && !fields.rest().empty())
      statement.parameter_types.resize(encoded_number(fields) & UINT16_MAX);
    const std::string parameters = parameters_of(statement, fields);
    transcript.begin_statement(kind_of_statement(statement.sql),
                               readable(statement.sql) + (parameters.empty() ? "" : " with ") + parameters);
    return known->second;
  }

  std::string parameters_of(Statement& statement, FieldReader& fields) const {
    if (statement.parameter_types.empty()) return {};
    try {
      const std::string_view nulls = fields.bytes((statement.parameter_types.size() + 7) / 8);
      const bool has_types = fields.little_endian(1) != 0;
      for (std::uint64_t& type : statement.parameter_types) {
        if (has_types) type = fields.little_endian(2) & UINT8_MAX;
        if (has_types && (capabilities_ & kHasQueryAttributes) != 0) encoded_string(fields);
      }
      return binary_values(fields, statement.parameter_types, nulls, 0);
    } catch (const OtherProtocol&) {
      return "parameters that were sent apart";
    }
  }

  void read_reply(FieldReader& fields, Transcript& transcript) {
    const std::uint64_t mark = FieldReader(fields).little_endian(1);
    const Command& command = commands_.front();
    if (mark == kErrorPacket) {
      fields.bytes(1);
      const std::uint64_t code = fields.little_endian(2);
      const std::string_view state = fields.rest().starts_with('#') ? fields.bytes(6).substr(1) : "";
      transcript.set_result(std::ranges::count(kMysqlRefusals, code) > 0 ? CallResult::Refused
                                                                         : result_of_sql_state(state));
      transcript.add_to_reply(fmt::format("ERROR {}: {}", code, readable(fields.rest())), " ");
      end_reply(transcript);
    } else if (stage_ == Stage::Definitions) {
      read_definition(fields, transcript);
    } else if (stage_ == Stage::Rows) {
      mark == kEofPacket ? read_end(fields, transcript) : read_row(fields, transcript);
    } else if (mark == kOkPacket && command.code == kPrepare) {
      read_prepared(fields, transcript);
    } else if (mark == kOkPacket || (mark == kEofPacket && command.code)) {
      has_switched_ = (capabilities_ & kCompresses) != 0;
      read_end(fields, transcript);
    } else if (command.code && mark != kNullValue) {
      begin_rows(fields);
    }
  }

  std::uint64_t packets_of_definitions(std::uint64_t count) const {
    return count + (count > 0 && (capabilities_ & kOmitsEof) == 0 ? 1 : 0);
  }

  void read_prepared(FieldReader& fields, Transcript& transcript) {
    fields.bytes(1);
    Statement& statement = *(statements_[fields.little_endian(4)] = commands_.front().statement);
    const std::uint64_t columns = fields.little_endian(2);
    statement.parameter_types.resize(fields.little_endian(2));
    transcript.add_to_reply("OK");
    missing_columns_ = columns;
    missing_packets_ =
        packets_of_definitions(statement.parameter_types.size()) + packets_of_definitions(columns);
    stage_ = Stage::Definitions;
    if (missing_packets_ == 0) end_reply(transcript);
  }

  void begin_rows(FieldReader& fields) {
    missing_columns_ = encoded_number(fields);
    missing_packets_ = packets_of_definitions(missing_columns_);
    // MariaDB leaves out the definitions that the client has from the prepared statement.
    if (fields.rest().starts_with('\0'))
      missing_packets_ -= std::exchange(missing_columns_, 0);
    else
      commands_.front().statement->column_types.clear();
    stage_ = missing_packets_ == 0 ? Stage::Rows : Stage::Definitions;
    row_count_ = 0;
  }

  void read_definition(FieldReader& fields, Transcript& transcript) {
    // Those of a prepared statement's parameters come first.
    if (missing_columns_ > 0 && missing_packets_ == packets_of_definitions(missing_columns_)) {
      --missing_columns_;
      // The type is followed by the flags, the decimals and a filler.
      constexpr std::size_t kTypeFromEnd = 6;
      fields.bytes(fields.rest().size() - kTypeFromEnd);
      commands_.front().statement->column_types.push_back(fields.little_endian(1));
    }
    if (--missing_packets_ > 0) return;
    stage_ = Stage::Rows;
    if (commands_.front().code == kPrepare) end_reply(transcript);
  }

  void read_row(FieldReader& fields, Transcript& transcript) {
    ++row_count_;
    if (transcript.is_reply_full()) return;
    if (commands_.front().code == kExecute) {
      const std::vector<std::uint64_t>& types = commands_.front().statement->column_types;
      fields.bytes(1);
      const std::string_view nulls = fields.bytes((types.size() + 9) / 8);
      return transcript.add_to_reply(binary_values(fields, types, nulls, 2), " ");
    }
    std::vector<std::string> values;
    while (!fields.rest().empty()) {
      const bool is_null = static_cast<unsigned char>(fields.rest().front()) == kNullValue;
      if (is_null) fields.bytes(1);
      values.push_back(is_null ? "NULL" : readable(encoded_string(fields)));
    }
    transcript.add_to_reply(fmt::format("({})", fmt::join(values, ", ")), " ");
  }

  /// An OK or an EOF.
  void read_end(FieldReader& fields, Transcript& transcript) {
    constexpr std::uint64_t kIsInTransaction = 1;
    constexpr std::uint64_t kCommitsByItself = 2;
    constexpr std::uint64_t kHasMoreResults = 8;
    const bool is_eof = fields.little_endian(1) == kEofPacket && (capabilities_ & kOmitsEof) == 0;
    const std::uint64_t affected = is_eof ? fields.little_endian(2) : encoded_number(fields);
    const std::uint64_t id = is_eof ? 0 : encoded_number(fields);
    std::string text = stage_ == Stage::Rows ? fmt::format("rows: {}", row_count_) : "OK";
    if (stage_ != Stage::Rows && affected > 0) text += fmt::format(", affected: {}", affected);
    if (id > 0) text += fmt::format(", ID {}", id);
    transcript.add_to_reply(text, " ");
    stage_ = Stage::Start;
    const std::uint64_t status = fields.little_endian(2);
    transcript.set_transaction_state((status & kIsInTransaction) != 0, (status & kCommitsByItself) != 0);
    if ((status & kHasMoreResults) == 0) end_reply(transcript);
  }

  void end_reply(Transcript& transcript) {
    stage_ = Stage::Start;
    commands_.pop_front();
    transcript.end_reply();
  }

  /// MariaDB lets a client execute this ID before it has learnt the real one.
  static constexpr std::uint64_t kLatestStatement = UINT32_MAX;

  /// 0 before the login.
  std::uint64_t capabilities_ = 0;
  /// To TLS or to compression.
  bool has_switched_ = false;
  std::map<std::uint64_t, std::shared_ptr<Statement>> statements_;
  /// Those that await their replies.
  std::deque<Command> commands_;
  // Of the reply to the first of them.
  Stage stage_ = Stage::Start;
  std::uint64_t missing_packets_ = 0;
  std::uint64_t missing_columns_ = 0;
  std::uint64_t row_count_ = 0;
};

}  // namespace

/// The server greets with a short packet 0, which has version 10 and then its own version.
Match match_mysql(Side side, std::string_view bytes) {
  const std::string_view start("\0\0\0\x0a", 4);
  const Match match = side == Side::Server ? match_start(bytes.substr(1), start) : Match::No;
  constexpr unsigned char kGreetingSizeMin = 32;
  return static_cast<unsigned char>(bytes.front()) < kGreetingSizeMin ? Match::No : match;
}

std::unique_ptr<Protocol> make_mysql() { return std::make_unique<Mysql>(); }

}  // namespace pawl::sim::external
