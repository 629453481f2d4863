# Isolation levels of transactions, from the dependencies between them.
pawl_library(pawl_checker_transactions
  anomaly.cc
  atomic_view.cc
  components.cc
  graph.cc
  judge.cc
  level.cc
  links.cc
  log.cc
  log_builder.cc
  one_key.cc
  open_writes.cc
  reachability.cc
  register_order.cc
  serial_order.cc
  smallest_contradiction.cc
  summary.cc
  timetable.cc
  verify_contradiction.cc
  verify_no_order.cc
  verify_order.cc
  versions.cc
  why_no_order.cc
  write_order.cc
  LIBS pawl_checker_history pawl_fmt)
pawl_hot(pawl_checker_transactions)
