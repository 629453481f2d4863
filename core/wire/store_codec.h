#pragma once
// The store's messages as the bytes that log entries, rows, peer frames and Exchange calls embed.

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/machine/request_batch.h"
#include "core/machine/store/boxes.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

std::string encode(const machine::StoreOperation& operation);
/// The same bytes as for its operation.
std::string encode(const machine::PlainSet& set);
std::string encode(const machine::StoreCondition& condition);
std::string encode(const machine::StoreResult& result);
std::string encode(const machine::CommitOperation& operation);
std::string encode(const machine::CommitResult& result);
/// A VersionRow or a Record.
std::string encode(const machine::StoreRow& row);
/// Appends a VersionRow.
void append_version_fields(std::string_view space, const store::Version& from, std::string& bytes);

std::expected<machine::StoreOperation, WireError> decode_store_operation(const std::string& bytes);
/// Points into the bytes. None if they hold anything else.
std::optional<machine::PlainSet> view_plain_set(std::string_view bytes);
std::expected<machine::StoreCondition, WireError> decode_store_condition(const std::string& bytes);
std::expected<machine::StoreResult, WireError> decode_store_result(const std::string& bytes);
std::expected<machine::CommitOperation, WireError> decode_commit_operation(const std::string& bytes);
std::expected<machine::CommitResult, WireError> decode_commit_result(const std::string& bytes);
std::expected<machine::StoreRow, WireError> decode_version_row(const std::string& bytes);
std::expected<machine::StoreRow, WireError> decode_record_row(const std::string& bytes);

}  // namespace pawl::wire
