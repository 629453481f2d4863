#include "core/wire/sequences/api.h"

#include <utility>

#include "core/base/check.h"
#include "core/wire/utf8.h"

namespace pawl::wire {
namespace {

template <class V1Request>
machine::OnMissing on_missing_of(const V1Request& request) {
  if (request.follows_clock()) return machine::OnMissing::CreateFollowingClock;
  return request.create() ? machine::OnMissing::Create : machine::OnMissing::Refuse;
}

template <class V1Request>
ApiAsk ask_for_numbers(V1Request& request, std::int64_t count) {
  machine::SequenceReserve reserve{
      .name = std::move(*request.mutable_name()), .count = count, .on_missing = on_missing_of(request)};
  if (!request.has_initial()) return ask_of(request, std::move(reserve));
  // Step for step what CREATE INITIAL is over Redis, so that a key means the same on both ports.
  reserve.on_missing = machine::OnMissing::Create;
  machine::Transaction both;
  both.steps.emplace_back(machine::SequenceCreate{
      .name = reserve.name,
      .parameters = {.initial = request.initial(), .follows_clock = request.follows_clock()},
      .is_expirable = true});
  both.steps.emplace_back(std::move(reserve));
  return ask_of(request, std::move(both));
}

template <class V1Request>
void write_what_if_missing(machine::OnMissing from, V1Request& to) {
  to.set_create(from == machine::OnMissing::Create);
  to.set_follows_clock(from == machine::OnMissing::CreateFollowingClock);
}

void write_sequence(const machine::Sequence& from, v1::Sequence& to) {
  to.set_name(to_utf8(from.name));
  to.set_initial(from.parameters.initial);
  to.set_increment(from.parameters.increment);
  if (from.parameters.min) to.set_min(*from.parameters.min);
  if (from.parameters.max) to.set_max(*from.parameters.max);
  to.set_cycle(from.parameters.cycle);
  to.set_current(from.current);
  to.set_revision(from.revision);
  to.set_incarnation(from.incarnation);
  to.set_follows_clock(from.parameters.follows_clock);
  if (from.parameters.is_permanent) to.set_permanent(true);
}

}  // namespace

ApiAsk read_call(v1::CreateRequest&& request) {
  machine::SequenceCreate create{.name = std::move(*request.mutable_name()), .parameters = {}};
  if (request.has_initial()) create.parameters.initial = request.initial();
  if (request.has_increment()) create.parameters.increment = request.increment();
  if (request.has_min()) create.parameters.min = request.min();
  if (request.has_max()) create.parameters.max = request.max();
  create.parameters.cycle = request.cycle();
  create.parameters.follows_clock = request.follows_clock();
  create.is_expirable = request.expirable();
  return ask_of(request, std::move(create));
}

ApiAsk read_call(v1::NextRequest&& request) { return ask_for_numbers(request, 1); }

ApiAsk read_call(v1::ReserveRequest&& request) { return ask_for_numbers(request, request.count()); }

ApiAsk read_call(v1::GetRequest&& request) {
  return query_of(request, machine::SequenceGet{std::move(*request.mutable_name())});
}

ApiAsk read_call(v1::DeleteRequest&& request) {
  return ask_of(request, machine::SequenceDelete{std::move(*request.mutable_name())});
}

ApiAsk read_call(v1::AlterRequest&& request) {
  machine::SequenceAlter alter{.name = std::move(*request.mutable_name())};
  if (request.has_restart()) alter.restart = request.restart();
  if (request.has_increment()) alter.increment = request.increment();
  if (request.has_min()) alter.min = request.min();
  if (request.has_max()) alter.max = request.max();
  if (request.has_cycle()) alter.cycle = request.cycle();
  alter.rewind = request.rewind();
  return ask_of(request, std::move(alter));
}

ApiAsk read_call(v1::ListRequest&& request) {
  machine::SequenceList list;
  list.prefix = std::move(*request.mutable_prefix());
  if (request.has_after()) list.after = std::move(*request.mutable_after());
  if (request.limit() != 0) list.limit = request.limit();
  return query_of(request, std::move(list));
}

void write_request(const machine::SequenceCreate& from, v1::CreateRequest& to) {
  to.set_name(from.name);
  to.set_initial(from.parameters.initial);
  to.set_increment(from.parameters.increment);
  if (from.parameters.min) to.set_min(*from.parameters.min);
  if (from.parameters.max) to.set_max(*from.parameters.max);
  to.set_cycle(from.parameters.cycle);
  to.set_follows_clock(from.parameters.follows_clock);
  to.set_expirable(from.is_expirable);
}

void write_request(const machine::SequenceReserve& from, v1::NextRequest& to) {
  to.set_name(from.name);
  write_what_if_missing(from.on_missing, to);
}

void write_request(const machine::SequenceReserve& from, v1::ReserveRequest& to) {
  to.set_name(from.name);
  to.set_count(from.count);
  write_what_if_missing(from.on_missing, to);
}

void write_request(const machine::SequenceDelete& from, v1::DeleteRequest& to) { to.set_name(from.name); }

void write_request(const machine::SequenceAlter& from, v1::AlterRequest& to) {
  to.set_name(from.name);
  if (from.restart) to.set_restart(*from.restart);
  if (from.increment) to.set_increment(*from.increment);
  if (from.min) to.set_min(*from.min);
  if (from.max) to.set_max(*from.max);
  if (from.cycle) to.set_cycle(*from.cycle);
  to.set_rewind(from.rewind);
}

void write_request(const machine::SequenceGet& from, v1::GetRequest& to) { to.set_name(from.name); }

void write_request(const machine::SequenceList& from, v1::ListRequest& to) {
  to.set_prefix(from.prefix);
  if (from.after) to.set_after(*from.after);
  to.set_limit(at_most_32_bits(from.limit));
}

const machine::Reserved& numbers_in(const machine::Answer& answer) {
  const auto* numbers = std::get_if<machine::Reserved>(&answer);
  if (const auto* both = std::get_if<machine::Transacted>(&answer); both != nullptr && !both->answers.empty())
    numbers = std::get_if<machine::Reserved>(&both->answers.back());
  PAWL_CHECK(numbers != nullptr);
  return *numbers;
}

void write_answer(const machine::Created& answer, v1::CreateReply& reply) {
  write_sequence(answer.sequence, *reply.mutable_sequence());
  reply.set_is_new(answer.is_new);
}

void write_answer(const machine::Reserved& answer, v1::NextReply& reply) {
  reply.set_value(answer.last);
  reply.set_revision(answer.revision);
  reply.set_incarnation(answer.incarnation);
  if (answer.incarnation_ended) reply.set_incarnation_ended(true);
}

void write_answer(const machine::Reserved& answer, v1::ReserveReply& reply) {
  reply.set_first(answer.first);
  reply.set_last(answer.last);
  reply.set_count(answer.count);
  reply.set_increment(answer.increment);
  reply.set_revision(answer.revision);
  reply.set_incarnation(answer.incarnation);
  if (answer.incarnation_ended) reply.set_incarnation_ended(true);
}

void write_answer(const machine::Found& answer, v1::GetReply& reply) {
  write_sequence(answer.sequence, *reply.mutable_sequence());
}

void write_answer(const machine::Found& answer, v1::AlterReply& reply) {
  write_sequence(answer.sequence, *reply.mutable_sequence());
}

void write_answer(const machine::Deleted& answer, v1::DeleteReply& reply) {
  reply.set_incarnation(answer.incarnation);
}

void write_answer(const machine::Listed& answer, v1::ListReply& reply) {
  for (const machine::Sequence& sequence : answer.sequences) {
    write_sequence(sequence, *reply.add_sequences());
  }
  reply.set_more(answer.more);
}

machine::Sequence read_sequence(const v1::Sequence& from) {
  machine::Sequence sequence{.name = from.name(),
                             .parameters = {.initial = from.initial(),
                                            .increment = from.increment(),
                                            .min = std::nullopt,
                                            .max = std::nullopt,
                                            .cycle = from.cycle(),
                                            .follows_clock = from.follows_clock(),
                                            .is_permanent = from.permanent()},
                             .current = from.current(),
                             .revision = from.revision(),
                             .incarnation = from.incarnation()};
  if (from.has_min()) sequence.parameters.min = from.min();
  if (from.has_max()) sequence.parameters.max = from.max();
  return sequence;
}

machine::Answer read_next(const v1::NextReply& next) {
  return machine::Reserved{.first = next.value(),
                           .last = next.value(),
                           .count = 1,
                           .increment = 1,
                           .revision = next.revision(),
                           .incarnation = next.incarnation(),
                           .incarnation_ended = next.incarnation_ended()};
}

machine::Answer read_reserve(const v1::ReserveReply& reserve) {
  return machine::Reserved{.first = reserve.first(),
                           .last = reserve.last(),
                           .count = reserve.count(),
                           .increment = reserve.increment(),
                           .revision = reserve.revision(),
                           .incarnation = reserve.incarnation(),
                           .incarnation_ended = reserve.incarnation_ended()};
}

machine::Answer read_list(const v1::ListReply& list) {
  machine::Listed listed{.sequences = {}, .more = list.more()};
  for (const v1::Sequence& sequence : list.sequences()) {
    listed.sequences.push_back(read_sequence(sequence));
  }
  return listed;
}

}  // namespace pawl::wire
