// What released versions store and hash for the key/value store: log entries, rows, fingerprints and cursors.
//
// golden/store.txt holds samples. A sample is a line with its kind and a protobuf text, followed by indented
// lines with what the release derived from it. New fields do not affect old samples. To add a sample, write
// its first line and run this test with PAWL_REWRITE=1, which fills in only what is missing.

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "core/client/watch_cursor.h"
#include "core/client/watch_selection.h"
#include "core/machine/commit/messages.h"
#include "core/machine/store/messages.h"
#include "core/node/command.h"
#include "core/wire/commit.pb.h"
#include "core/wire/entry.h"
#include "core/wire/row.h"
#include "core/wire/store.pb.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

std::string hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char it : bytes) {
    const auto byte = static_cast<unsigned char>(it);
    text += {kDigits[byte >> 4U], kDigits[byte & 15U]};
  }
  return text;
}

std::string unhex(const std::string& text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); at += 2)
    bytes += static_cast<char>(std::stoi(text.substr(at, 2), nullptr, 16));
  return bytes;
}

struct Sample {
  std::string kind;
  std::string text;
  std::map<std::string, std::string> released{};

  /// Returns the released value.
  const std::string& expect(const std::string& name, const std::string& value) {
    if (std::getenv("PAWL_REWRITE") != nullptr) released.emplace(name, value);
    EXPECT_EQ(value, released[name]) << name;
    return released[name];
  }

  template <class Message>
  std::string bytes() const {
    Message message;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
    return message.SerializeAsString();
  }
};

void check_row(Sample& sample, const machine::Row& row) {
  const std::string key = unhex(sample.expect("key", hex(encode_row_key(machine::key_of(row)))));
  const std::string value = unhex(sample.expect("row", hex(encode_row(row))));
  const Digest digest = machine::digest_of(row);
  sample.expect("digest", std::to_string(digest.high) + ":" + std::to_string(digest.low));
  EXPECT_TRUE(decode_row(key, value) == row);
}

void check_request(Sample& sample, machine::Operation operation) {
  const machine::Request request{.key = "k", .operation = std::move(operation)};
  sample.expect("fingerprint", std::to_string(machine::fingerprint(request)));
  const Command command{.now = {1},
                        .wall = {2},
                        .edition = machine::legacy::Edition::First,
                        .requests = {request},
                        .rules = {.level = kNoLevel}};
  const std::string entry = unhex(sample.expect(
      "entry",
      hex(encode_entry({.term = {3}, .index = {4}, .command = std::make_shared<const Command>(command)}))));
  // Samples that set every field contradict themselves, and a log refuses them.
  const auto decoded = decode_entry(entry);
  if (sample.text.ends_with("# valid") || decoded) {
    ASSERT_TRUE(decoded.has_value()) << decoded.error().detail;
    EXPECT_TRUE(decoded->command->requests == command.requests);
  }
}

void check_response(Sample& sample, machine::Answer answer) {
  check_row(sample, machine::RememberedRequest{.order = 5,
                                               .key = machine::request_key("name", "k"),
                                               .fingerprint = 6,
                                               .at = {7},
                                               .answer = std::move(answer)});
}

void check_cursor(Sample& sample) {
  v1::WatchRequest watch;
  ASSERT_TRUE(watch.ParseFromString(sample.bytes<v1::WatchRequest>()));
  const std::vector<client::EventPosition> positions{{1'700'000'000'000'000, 0}, {1'700'000'000'123'456, 70}};
  const std::uint64_t scope =
      client::cursor_scope({watch.space(), watch.key(), watch.prefix(), watch.start(), watch.end()}, 2);
  const std::string& cursor = sample.expect("cursor", client::encode_cursor(scope, positions));
  EXPECT_TRUE(client::decode_cursor(scope, 2, cursor) == positions);
}

void check(Sample& sample) {
  SCOPED_TRACE(sample.kind + " " + sample.text);
  if (sample.kind == "Step") {
    check_request(sample, decode_store_operation(sample.bytes<v1::Step>()).value());
  } else if (sample.kind == "KeyCompare") {
    check_request(sample,
                  machine::Transaction{{decode_store_condition(sample.bytes<v1::KeyCompare>()).value()},
                                       {machine::SequenceGet{"name"}}});
  } else if (sample.kind == "CommitRequest") {
    check_request(sample, decode_commit_operation(sample.bytes<commit_proto::CommitRequest>()).value());
  } else if (sample.kind == "StepResult") {
    check_response(sample, decode_store_result(sample.bytes<v1::StepResult>()).value());
  } else if (sample.kind == "CommitReply") {
    check_response(sample, decode_commit_result(sample.bytes<commit_proto::CommitReply>()).value());
  } else if (sample.kind == "Record") {
    check_row(sample, decode_record_row(sample.bytes<commit_proto::Record>()).value());
  } else if (sample.kind == "VersionRow") {
    check_row(sample, decode_version_row(sample.bytes<commit_proto::VersionRow>()).value());
  } else {
    ASSERT_EQ(sample.kind, "WatchRequest");
    check_cursor(sample);
  }
}

TEST(StoreGolden, SamplesGiveTheReleasedBytesAndHashes) {
  const std::string path = std::string(PAWL_SOURCE_DIR) + "/tests/wire/golden/store.txt";
  std::vector<Sample> samples;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    const std::size_t begin = line.find_first_not_of(' ');
    const std::size_t space = line.find(' ', begin);
    ASSERT_NE(space, std::string::npos) << line;
    if (begin == 0)
      samples.push_back({line.substr(0, space), line.substr(space + 1)});
    else
      samples.back().released[line.substr(begin, space - begin)] = line.substr(space + 1);
  }
  ASSERT_FALSE(samples.empty()) << path;
  for (Sample& sample : samples) check(sample);
  if (std::getenv("PAWL_REWRITE") == nullptr || HasFailure()) return;
  std::ofstream rewritten(path);
  for (const Sample& sample : samples) {
    rewritten << sample.kind << ' ' << sample.text << '\n';
    for (const auto& [name, value] : sample.released) rewritten << "  " << name << ' ' << value << '\n';
  }
}

}  // namespace
}  // namespace pawl::wire
