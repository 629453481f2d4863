#include "core/wire/read_round.h"

namespace pawl::wire {
namespace {

void write_term_check(const node::TermCheck& from, proto::TermCheck& to) {
  to.set_group(from.group.value);
  to.set_term(from.ticket.term.value);
  to.set_read(from.ticket.seq.value);
}

node::TermCheck read_term_check(const proto::TermCheck& from) {
  return {{from.group()}, {{from.term()}, {from.read()}}};
}

}  // namespace

void write_read_round(const node::ReadRound& from, proto::ReadRound& to) {
  for (const node::IndexRequest& it : from.index_requests) {
    proto::IndexRequest& out = *to.add_index_requests();
    out.set_group(it.group.value);
    out.set_term(it.term.value);
    out.set_life(it.life);
    out.set_id(it.id);
    out.set_awaits_changes(it.awaits_changes);
    out.set_reads_history(it.reads_history);
  }
  for (const node::IndexResponse& it : from.index_responses) {
    proto::IndexResponse& out = *to.add_index_responses();
    out.set_group(it.group.value);
    out.set_term(it.term.value);
    out.set_life(it.life);
    out.set_id(it.id);
    out.set_index(it.index.value);
    out.set_time_ns(it.time.ns);
  }
  for (const node::TermCheck& it : from.term_requests) write_term_check(it, *to.add_term_requests());
  for (const node::TermCheck& it : from.term_responses) write_term_check(it, *to.add_term_responses());
}

node::ReadRound read_read_round(const proto::ReadRound& from) {
  node::ReadRound round;
  for (const proto::IndexRequest& it : from.index_requests())
    round.index_requests.push_back(
        {{it.group()}, {it.term()}, it.life(), it.id(), it.awaits_changes(), it.reads_history()});
  for (const proto::IndexResponse& it : from.index_responses())
    round.index_responses.push_back(
        {{it.group()}, {it.term()}, it.life(), it.id(), {it.index()}, {it.time_ns()}});
  for (const proto::TermCheck& it : from.term_requests()) round.term_requests.push_back(read_term_check(it));
  for (const proto::TermCheck& it : from.term_responses())
    round.term_responses.push_back(read_term_check(it));
  return round;
}

}  // namespace pawl::wire
