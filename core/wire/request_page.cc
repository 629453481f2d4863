#include "core/wire/request_page.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <utility>

#include "core/wire/field_reader.h"
#include "core/wire/field_writer.h"
#include "core/wire/fixed_width.h"
#include "core/wire/row.pb.h"
#include "core/wire/rows.h"

namespace pawl::wire {
namespace {

using Form = google::protobuf::internal::WireFormatLite;
using Field = proto::RememberedRequest;

constexpr char kPage = 'j';
constexpr std::uint32_t kOneOfPage =
    Form::MakeTag(proto::RequestPage::kRequestsFieldNumber, Form::WIRETYPE_LENGTH_DELIMITED);

/// The bytes of the first request of the page, which goes on behind it; none: the page is damaged.
std::optional<std::string_view> take_request(std::string_view& page) {
  FieldReader from(page);
  const auto request = from.message(proto::RequestPage::kRequestsFieldNumber);
  page = from.rest();
  return request;
}

/// It stands in front; 0: it does not.
std::uint64_t order_of(std::string_view request) {
  return FieldReader(request).varint(Field::kOrderFieldNumber);
}

void put_on_page(std::string_view request, std::string& page) {
  std::uint8_t head[2 * google::protobuf::io::CodedOutputStream::StaticVarintSize32<UINT32_MAX>::value];
  std::uint8_t* end = google::protobuf::io::CodedOutputStream::WriteTagToArray(kOneOfPage, head);
  end = google::protobuf::io::CodedOutputStream::WriteVarint32ToArray(
      static_cast<std::uint32_t>(request.size()), end);
  page.append(reinterpret_cast<const char*>(head), static_cast<std::size_t>(end - head)).append(request);
}

/// Numbers handed out under a UUIDv7 are read without a message between; none: it is something else.
std::optional<machine::RememberedNumbers> read_numbers(std::string_view request) {
  FieldReader from(request);
  machine::RememberedNumbers row;
  row.order = from.varint(Field::kOrderFieldNumber);
  row.fingerprint = from.fixed64(Field::kFingerprintFieldNumber).value_or(0);
  row.at.ns = from.zigzag(Field::kAtNsFieldNumber);
  const auto scope = from.fixed64(Field::kScopeFieldNumber);
  row.key.scope = scope.value_or(0);
  row.key.high = from.fixed64(Field::kKeyHighFieldNumber).value_or(0);
  row.key.low = from.fixed64(Field::kKeyLowFieldNumber).value_or(0);
  row.numbers.first = from.zigzag(Field::kFirstFieldNumber);
  row.numbers.last = from.zigzag(Field::kLastFieldNumber);
  row.numbers.count = static_cast<std::int64_t>(from.varint(Field::kCountFieldNumber));
  row.numbers.increment = from.zigzag(Field::kIncrementFieldNumber);
  row.numbers.revision = from.varint(Field::kRevisionFieldNumber);
  row.numbers.incarnation = from.varint(Field::kIncarnationFieldNumber);
  row.fingerprint =
      machine::with_root(row.fingerprint, from.varint(Field::kRootFieldNumber) % machine::kRoots);
  const bool is_usual = from.rest().empty() && scope && row.key.high != 0 && row.numbers.count > 0;
  return is_usual ? std::optional(row) : std::nullopt;
}

std::expected<machine::RememberedRequest, WireError> read_other(std::string_view request) {
  proto::RememberedRequest from;
  if (!from.ParseFromArray(request.data(), static_cast<int>(request.size())))
    return wrong("RememberedRequest: corrupt");
  return read_remembered(from);
}

}  // namespace

std::string encode_page_key(std::uint64_t order) {
  std::string key(1, kPage);
  append_ordered(key, page_of(order));
  return key;
}

std::optional<std::uint64_t> decode_page_key(std::string_view key) {
  if (key.size() != 9 || key.front() != kPage) return std::nullopt;
  const std::uint64_t first = read_ordered(key.substr(1));
  return first == page_of(first) ? std::optional(first) : std::nullopt;
}

std::string encode_request(const machine::RememberedRequest& request) {
  proto::RememberedRequest to;
  write_remembered(request, to);
  return to.SerializeAsString();
}

void append_request(const machine::RememberedNumbers& request, std::string& bytes) {
  FieldWriter to(bytes);
  to.varint(Field::kOrderFieldNumber, request.order);
  to.fixed64(Field::kFingerprintFieldNumber, request.fingerprint);
  to.zigzag(Field::kAtNsFieldNumber, request.at.ns);
  to.always_fixed64(Field::kScopeFieldNumber, request.key.scope);
  to.fixed64(Field::kKeyHighFieldNumber, request.key.high);
  to.fixed64(Field::kKeyLowFieldNumber, request.key.low);
  to.zigzag(Field::kFirstFieldNumber, request.numbers.first);
  to.zigzag(Field::kLastFieldNumber, request.numbers.last);
  to.varint(Field::kCountFieldNumber, static_cast<std::uint64_t>(request.numbers.count));
  to.zigzag(Field::kIncrementFieldNumber, request.numbers.increment);
  to.varint(Field::kRevisionFieldNumber, request.numbers.revision);
  to.varint(Field::kIncarnationFieldNumber, request.numbers.incarnation);
  to.varint(Field::kRootFieldNumber, machine::root_in(request.fingerprint));
}

std::expected<std::string, WireError> change_page(std::string_view page,
                                                  std::span<const PageChange> changes) {
  std::string changed;
  changed.reserve(page.size() + changes.size() * 100);
  auto next = changes.begin();
  const auto write_up_to = [&](std::uint64_t order) {
    for (; next != changes.end() && next->order <= order; ++next)
      if (next->request) put_on_page(*next->request, changed);
  };
  while (!page.empty()) {
    const auto request = take_request(page);
    const std::uint64_t order = request ? order_of(*request) : 0;
    if (order == 0) return wrong("RequestPage: corrupt");
    const auto before = next;
    write_up_to(order);
    const bool is_changed = next != before && std::prev(next)->order == order;
    if (!is_changed) put_on_page(*request, changed);
  }
  write_up_to(UINT64_MAX);
  return changed;
}

std::expected<void, WireError> PageReader::next() {
  const auto bytes = take_request(rest_);
  if (!bytes) return wrong("RequestPage: corrupt");
  other_.reset();
  numbers_ = read_numbers(*bytes);
  if (!numbers_) {
    auto other = read_other(*bytes);
    if (!other) return std::unexpected(std::move(other.error()));
    other_ = *std::move(other);
  }
  const std::uint64_t order = numbers_ ? numbers_->order : other_->order;
  if (order < least_ || order >= end_)
    return wrong("RequestPage: a record is out of order or on the wrong page");
  least_ = order + 1;
  return {};
}

machine::RememberedRequest PageReader::request() const { return numbers_ ? numbers_->whole() : *other_; }

}  // namespace pawl::wire
