#pragma once
// Routing and validation of stream requests. Every group has the settings of every stream, so creating and
// deleting one involves all groups. A partition is a partition key of its own.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "core/machine/store/messages.h"
#include "core/machine/validate.h"

namespace pawl::store {

/// The hidden space of all streams.
inline constexpr const char* kStreamSpace = "#streams";

template <class T>
concept StreamRequest = requires(T request) { request.stream; } || std::is_same_v<T, ListStreamsRequest>;

bool is_stream_step(const Step& step);
/// What the names of all partitions of the stream begin with.
std::string partition_prefix(std::string_view stream);
/// A {tag} whose slot spreads a stream's partitions evenly over the groups.
std::string partition_name(std::string_view stream, std::uint32_t partition);

// These take a stream step.
machine::StoreOperation stream_operation(Step step);
machine::Valid validate_stream_step(const Step& step);
/// As store::merge().
void merge_stream_results(StepResult& total, const StepResult& part);

/// Whether a read found nothing because it is at the end of its partition.
bool is_end_of_stream(const machine::Outcome& outcome);

}  // namespace pawl::store
