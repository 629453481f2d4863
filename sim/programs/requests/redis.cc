// The commands and replies of Redis.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/algorithm/string/predicate.hpp>
#include <optional>
#include <vector>

#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/request_kinds.h"
#include "sim/programs/requests/resp_item.h"

namespace pawl::sim::external {
namespace {

/// Most errors are about the request. These say that the server cannot serve it.
CallResult result_of_redis_error(std::string_view error) {
  constexpr std::string_view kFailures =
      " BUSY CLUSTERDOWN EXECABORT LEADERSHIPLOST LOADING MASTERDOWN MISCONF NOAUTH NOGROUP NOREPLICAS "
      "NOTLEADER OOM "
      "READONLY TIMEDOUT TRYAGAIN ";
  return kFailures.contains(fmt::format(" {} ", error.substr(0, error.find(' ')))) ? CallResult::Failed
                                                                                   : CallResult::Refused;
}

/// Passwords stand in AUTH, HELLO, MIGRATE, CONFIG SET, ACL SETUSER and SENTINEL SET.
void hide_passwords(std::vector<std::string>& words, Secrets& secrets) {
  const auto is = [&](std::size_t at, std::string_view word) { return boost::iequals(words[at], word); };
  const auto hide = [&](std::size_t at, bool follows_user) {
    if (at >= words.size()) return;
    if (follows_user) secrets.add_name(words[at - 1]);
    secrets.add_value(std::exchange(words[at], kSecretMask));
  };
  if (is(0, "AUTH") && words.size() > 1) return hide(words.size() - 1, words.size() > 2);
  for (std::size_t at = 1; at < words.size(); ++at) {
    if ((is(0, "HELLO") && is(at, "AUTH")) || (is(0, "MIGRATE") && is(at, "AUTH2")))
      hide(at + 2, true);
    else if ((is(0, "MIGRATE") && is(at, "AUTH")) ||
             ((is(0, "CONFIG") || is(0, "SENTINEL")) && is_secret_name(words[at])))
      hide(at + 1, false);
    else if (is(0, "ACL") && (words[at].starts_with('>') || words[at].starts_with('<')))
      secrets.add_value(std::exchange(words[at], words[at].front() + std::string(kSecretMask)).substr(1));
  }
}

class Redis final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    const std::optional<RespItem> item = read_resp_item(bytes);
    if (!item) return 0;
    side == Side::Client ? add_to_command(*item, transcript) : add_to_reply(*item, transcript);
    return item->size;
  }

 private:
  void add_to_command(const RespItem& item, Transcript& transcript) {
    if (item.count.has_value() != (missing_words_ == 0)) throw OtherProtocol{};
    if (item.count) {
      missing_words_ = *item.count;
      return words_.clear();
    }
    words_.push_back(readable(item.text));
    if (--missing_words_ > 0) return;
    const RequestKind kind = kind_of_command(words_);
    hide_passwords(words_, transcript.secrets());
    // The confirmations of a subscription come like its messages.
    transcript.begin_request(
        kind, fmt::format("{}", fmt::join(words_, " ")),
        kind.name.ends_with("SUBSCRIBE") ? Transcript::Reply::None : Transcript::Reply::InOrder);
  }

  void add_to_reply(const RespItem& item, Transcript& transcript) {
    if (missing_items_.empty()) is_push_ = item.type == '>';
    if (missing_items_.empty() && (item.type == '-' || item.type == '!'))
      transcript.set_result(result_of_redis_error(item.text));
    if (item.count > 0) {
      missing_items_.push_back(*item.count);
      return add_text("[");
    }
    add_text(item.count ? "[]"
                        : (item.type == '-' || item.type == '!' ? "error " : "") + readable(item.text));
    for (; !missing_items_.empty() && --missing_items_.back() == 0; missing_items_.pop_back()) add_text("]");
    if (!missing_items_.empty()) return add_text(", ");
    const std::string text = reply_.empty() ? "\"\"" : std::exchange(reply_, {});
    if (is_push_) return transcript.add_unasked(text);
    transcript.add_to_reply(text);
    transcript.end_reply();
  }

  void add_text(std::string_view text) {
    if (reply_.size() <= kPayloadSizeMax) reply_ += text;
  }

  std::vector<std::string> words_;
  std::int64_t missing_words_ = 0;
  std::string reply_;
  /// For each open aggregate of the reply, the outermost first.
  std::vector<std::int64_t> missing_items_;
  bool is_push_ = false;
};

}  // namespace

/// A command is an array of strings.
Match match_redis(Side side, std::string_view bytes) {
  constexpr std::size_t kCountDigitsMax = 10;
  const std::size_t end = std::min(bytes.find_first_not_of("0123456789", 1), bytes.size());
  if (side != Side::Client || !bytes.starts_with('*') || end > kCountDigitsMax) return Match::No;
  return match_start(bytes.substr(end), "\r\n$");
}

std::unique_ptr<Protocol> make_redis() { return std::make_unique<Redis>(); }

}  // namespace pawl::sim::external
