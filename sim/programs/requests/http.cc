// HTTP/1.0 and 1.1.

#include <fmt/format.h>

#include <array>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <optional>

#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {
namespace {

namespace http = boost::beast::http;

std::string_view plain(boost::beast::string_view text) { return {text.data(), text.size()}; }

/// The messages of one direction, one after the other.
template <bool kIsRequest>
class HttpMessages {
 public:
  struct Progress {
    std::size_t used = 0;
    /// Set if these bytes have completed it. Valid until the next read().
    const http::header<kIsRequest>* head = nullptr;
    std::string body{};
    bool is_done = false;
  };

  Progress read(std::string_view bytes, bool lacks_body) {
    constexpr std::uint32_t kHeadSizeMax = 256U << 10U;
    if (!parser_ || parser_->is_done()) {
      parser_.emplace();
      parser_->header_limit(kHeadSizeMax);
      parser_->body_limit(UINT64_MAX);
      parser_->skip(lacks_body);
    }
    const bool had_head = parser_->is_header_done();
    std::array<char, 2 * kPayloadSizeMax> buffer;
    http::buffer_body::value_type& body = parser_->get().body();
    body.data = buffer.data();
    body.size = buffer.size();
    boost::beast::error_code error;
    const std::size_t used = parser_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
    if (error && error != http::error::need_more && error != http::error::need_buffer) throw OtherProtocol{};
    return {used, !had_head && parser_->is_header_done() ? &parser_->get().base() : nullptr,
            readable({buffer.data(), buffer.size() - body.size}), parser_->is_done()};
  }

 private:
  std::optional<http::parser<kIsRequest, http::buffer_body>> parser_;
};

/// Standard fields seldom tell anything about the application, and some of them hold credentials.
std::string text_of_request(const http::request_header<>& head) {
  std::string text = fmt::format("{} {} ", plain(head.method_string()), plain(head.target()));
  for (const auto& field : head)
    if (field.name() == http::field::unknown && !plain(field.name_string()).starts_with("sec-"))
      text += fmt::format("({}: {}) ", plain(field.name_string()), plain(field.value()));
  return readable(text);
}

std::string text_of_response(const http::response_header<>& head) {
  const std::string_view location = plain(head[http::field::location]);
  return readable(fmt::format("{} {} {}", head.result_int(), plain(head.reason()),
                              location.empty() ? "" : fmt::format("(Location: {}) ", location)));
}

class Http final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    if (has_switched_) throw OtherProtocol{};
    return side == Side::Client ? read_request(bytes, transcript) : read_response(bytes, transcript);
  }

 private:
  std::size_t read_request(std::string_view bytes, Transcript& transcript) {
    const auto progress = requests_.read(bytes, false);
    if (const auto* const head = progress.head) {
      const std::string_view method = plain(head->method_string());
      transcript.begin_request(kind_of_http(method, plain(head->target())), text_of_request(*head));
      Exchange& exchange = *transcript.latest();
      exchange.http = {readable(fmt::format("{} {}", method, plain(head->target()))),
                       exchange.request.size()};
    }
    transcript.add_to_request(progress.body);
    return progress.used;
  }

  std::size_t read_response(std::string_view bytes, Transcript& transcript) {
    const auto awaited = transcript.awaited();
    const auto progress = responses_.read(bytes, awaited && awaited->request.starts_with("HEAD "));
    HttpParts* const parts = awaited && awaited->http ? &*awaited->http : nullptr;
    bool is_interim = false;
    if (const auto* const head = progress.head) {
      transcript.add_to_reply(text_of_response(*head));
      is_interim = head->result_int() / 100 == 1;
      has_switched_ = head->result() == http::status::switching_protocols;
      if (parts != nullptr && !is_interim) {
        parts->status = head->result_int();
        parts->reply_body_at = awaited->reply.size();
      }
    }
    transcript.add_to_reply(progress.body);
    if (progress.is_done && !is_interim) {
      if (parts != nullptr) parts->has_whole_reply = true;
      transcript.end_reply();
    }
    return progress.used;
  }

  HttpMessages<true> requests_;
  HttpMessages<false> responses_;
  bool has_switched_ = false;
};

}  // namespace

std::unique_ptr<Protocol> recognise_http(Side side, std::string_view bytes) {
  const std::string_view line = bytes.substr(0, bytes.find("\r\n"));
  if (side != Side::Client || !(line.ends_with(" HTTP/1.1") || line.ends_with(" HTTP/1.0"))) return nullptr;
  return std::make_unique<Http>();
}

}  // namespace pawl::sim::external
