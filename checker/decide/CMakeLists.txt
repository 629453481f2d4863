# Decisions by type in near-linear time, and what gives them the operations of a history.
pawl_library(pawl_checker_decide
  decide.cc
  decision.cc
  counter/adapt_counter.cc
  counter/counter.cc
  counter/unique_ids.cc
  locks/adapt_locks.cc
  locks/fencing_lock.cc
  locks/mutex.cc
  queues/adapt_queues.cc
  queues/bag.cc
  queues/elements.cc
  queues/fifo.cc
  queues/freed_queue.cc
  queues/nesting.cc
  queues/quiet.cc
  queues/stack.cc
  register/adapt_register.cc
  register/register_chains.cc
  register/register_versions.cc
  register/register_zones.cc
  sequencer/adapt_sequencer.cc
  sequencer/gap_core.cc
  sequencer/gap_fill.cc
  sequencer/sequence_parameters.cc
  sequencer/sequencer.cc
  sequencer/sequencer_follower.cc
  sequencer/sequencer_pairs.cc
  sequencer/sequencer_stream.cc
  sequencer/sequencer_units.cc
  sets/adapt_set.cc
  sets/growing_set.cc
  LIBS pawl_checker_history pawl_fmt)
pawl_together(pawl_checker_decide "^(deci|counter/)" "^queues/(adapt|bag|elements|fifo|nesting|quiet|stack)"
              "^sequencer/(adapt|gap|sequence_|sequencer\\.|sequencer_(follower|pairs|units))"
              "^register/(adapt|register_chains|register_zones)" "^locks/(adapt|fencing)" "^sets/")
