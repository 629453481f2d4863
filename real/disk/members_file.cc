#include "real/disk/members_file.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <charconv>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/base/groups.h"
#include "core/wire/birth.h"

namespace pawl::real {
namespace {

using Texts = google::protobuf::RepeatedPtrField<std::string>;

constexpr std::string_view kCheck = "# check ";

std::string check_line(std::string_view text) {
  return fmt::format("{}{:016x}\n", kCheck, Hasher{}.add(text).finish().low);
}

void write_book(const AddressBook& from, Texts& to) {
  for (const auto& [node, address] : from) *to.Add() = fmt::format("{}={}", node.value, text_of(address));
}

/// Each "ID=HOST:PORT" as write_book made it. Who is alone may have any port, also 0.
std::optional<AddressBook> read_book(const Texts& from) {
  AddressBook book;
  for (const std::string& text : from) {
    const std::size_t equals = text.find('=');
    std::uint64_t id = 0;
    if (equals == std::string::npos) return std::nullopt;
    const auto [end, error] = std::from_chars(text.data(), text.data() + equals, id);
    auto address = parse_address(std::string_view(text).substr(equals + 1));
    if (error != std::errc{} || end != text.data() + equals || !address) return std::nullopt;
    book.emplace(NodeId{id}, *std::move(address));
  }
  return book;
}

}  // namespace

std::string write_members_file(const KnownCluster& known) {
  wire::proto::MembersFile file;
  wire::write_incarnation(known.self, *file.mutable_self());
  wire::write_record(known.record, *file.mutable_record());
  write_book(known.addresses, *file.mutable_members());
  write_book(known.given, *file.mutable_given());
  write_book(known.told, *file.mutable_told());
  for (const Address& address : known.join) file.add_join(text_of(address));
  if (known.named_at > LogIndex{}) file.set_named_at(known.named_at.value);
  if (known.is_removed) file.set_is_removed(true);
  file.set_further_groups(known.groups - 1);
  std::string text;
  google::protobuf::TextFormat::PrintToString(file, &text);
  return text + check_line(text);
}

std::optional<KnownCluster> read_members_file(const std::string& text) {
  const std::size_t end = text.rfind(kCheck);
  if (end == std::string::npos || text.substr(end) != check_line(text.substr(0, end))) return std::nullopt;
  wire::proto::MembersFile file;
  if (!google::protobuf::TextFormat::ParseFromString(text.substr(0, end), &file)) return std::nullopt;
  const auto self = wire::read_incarnation(file.self());
  auto record = wire::read_record(file.record());
  auto addresses = read_book(file.members());
  auto given = read_book(file.given());
  auto told = read_book(file.told());
  if (!self || !record || !addresses || !given || !told || !addresses->contains(self->node) ||
      file.further_groups() >= kGroupsMax)
    return std::nullopt;
  KnownCluster known{.self = *self,
                     .record = *std::move(record),
                     .addresses = *std::move(addresses),
                     .given = *std::move(given),
                     .told = *std::move(told),
                     .join = {},
                     .named_at = {file.named_at()},
                     .is_removed = file.is_removed(),
                     .groups = file.further_groups() + 1};
  for (const std::string& one : file.join()) {
    auto address = parse_address(one);
    if (!address) return std::nullopt;
    known.join.push_back(*std::move(address));
  }
  return known;
}

}  // namespace pawl::real
