#pragma once
// The store's messages as the bytes that log entries, rows, peer frames and Exchange calls embed.

#include <expected>
#include <string>
#include <string_view>

#include "core/machine/store/boxes.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

std::string encode(const machine::StoreOperation& operation);
std::string encode(const machine::StoreCondition& condition);
std::string encode(const machine::StoreResult& result);
std::string encode(const machine::CommitOperation& operation);
std::string encode(const machine::CommitResult& result);
/// A VersionRow or a Record.
std::string encode(const machine::StoreRow& row);

std::expected<machine::StoreOperation, WireError> decode_store_operation(const std::string& bytes);
std::expected<machine::StoreCondition, WireError> decode_store_condition(const std::string& bytes);
std::expected<machine::StoreResult, WireError> decode_store_result(const std::string& bytes);
std::expected<machine::CommitOperation, WireError> decode_commit_operation(const std::string& bytes);
std::expected<machine::CommitResult, WireError> decode_commit_result(const std::string& bytes);
std::expected<machine::StoreRow, WireError> decode_version_row(const std::string& bytes);
std::expected<machine::StoreRow, WireError> decode_record_row(const std::string& bytes);

}  // namespace pawl::wire
