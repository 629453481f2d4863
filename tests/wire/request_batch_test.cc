// The flat buffer of an entry changes neither its requests nor its bytes.

#include "core/machine/request_batch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/machine/store/operations.h"
#include "core/wire/columns.h"

namespace pawl::wire {
namespace {

using machine::Request;
using machine::RequestBatch;

Request set_request(store::SetKeyRequest set, std::optional<std::string> idempotency_key = {}) {
  return {std::move(idempotency_key), store::operation({std::move(set)})};
}

/// Four of them fit the buffer.
std::vector<Request> mixed_requests() {
  Request guarded = set_request({"", "guarded", Bytes("v")});
  guarded.guard = machine::Guard{"lock", 7};
  return {set_request({"", "a key that is longer than a short string", Bytes("one")}),
          set_request({.space = "space", .key = "k", .ttl_ms = 5}, "retry-1"),
          {"retry-2", machine::SequenceReserve{"orders"}},
          set_request({"", "largest", Bytes(std::string(256, 'v'))}),
          set_request({"", "too large", Bytes(std::string(257, 'v'))}),
          set_request({.key = "new", .if_absent = true}),
          set_request({.key = "absent", .if_revision = 0}),
          guarded,
          set_request({"", std::string(1, '\0'), Bytes("last")})};
}

TEST(RequestBatch, GivesBackItsRequestsInOrder) {
  const RequestBatch batch(mixed_requests());
  EXPECT_EQ(batch.size() - batch.others().size(), 4U);
  EXPECT_TRUE(batch.unpack() == mixed_requests());
  EXPECT_TRUE(std::ranges::equal(batch, mixed_requests()));
  EXPECT_TRUE(batch.validate());
}

TEST(RequestBatch, ACopyOfARequestSurvivesTheIteration) {
  std::vector<Request> copies;
  for (const Request& request : RequestBatch(mixed_requests())) copies.push_back(request);
  const std::vector<Request> expected = mixed_requests();
  EXPECT_TRUE(copies == expected);
}

TEST(RequestBatch, IsEncodedLikeSeparateRequests) {
  const std::vector<Request> requests = mixed_requests();
  std::vector<const Request*> pointers;
  pointers.reserve(requests.size());
  for (const Request& request : requests) pointers.push_back(&request);
  proto::Command separate;
  write_columns(pointers, separate);
  proto::Command flat;
  write_columns(RequestBatch(requests), flat);
  EXPECT_EQ(flat.SerializeAsString(), separate.SerializeAsString());
  const RequestBatch read = read_columns(flat).value();
  EXPECT_EQ(read.size() - read.others().size(), 4U);
  EXPECT_TRUE(read.unpack() == requests);
}

TEST(RequestBatch, ValidatesTheWritesInItsBuffer) {
  for (const Request& invalid :
       {set_request({}), set_request({"no space", "k"}), set_request({"", std::string(4097, 'k')}),
        set_request({"", std::string(70'000, 'k')}), set_request({.key = "k", .ttl_ms = UINT64_MAX}),
        set_request({"", "k"}, ""),
        set_request({"", "k"}, std::string(machine::RequestLimits{}.key_bytes_max + 1, 'r'))}) {
    const auto valid = RequestBatch{set_request({"", "valid"}), invalid}.validate();
    ASSERT_FALSE(valid);
    EXPECT_EQ(valid.error().detail, machine::validate(invalid).error().detail);
  }
}

}  // namespace
}  // namespace pawl::wire
