# What Jepsen's other workloads ask, each in a pass over the history.
pawl_library(pawl_checker_workloads
  bank.cc
  counter_bounds.cc
  eventual_counter.cc
  kafka.cc
  log_clients.cc
  log_cycle.cc
  long_fork.cc
  partitions.cc
  set_full.cc
  total_queue.cc
  workload.cc
  LIBS pawl_checker_history pawl_fmt)
