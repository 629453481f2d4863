pawl_core_library(pawl_node effects.cc link_window.cc listing.cc liveness.cc member_order.cc node.cc pipelines.cc placement.cc pools.cc rounds.cc routing.cc steward.cc workload.cc zones.cc
             group/admission.cc group/backlog.cc group/agreement.cc group/applied_state.cc group/awaiting.cc group/calendar.cc
             group/disk_health.cc group/disk_watch.cc group/divergence_detector.cc group/ephemeral_keys.cc group/forwarder.cc
             group/forwarding.cc group/group.cc group/inquiry.cc group/leader_tracker.cc group/leadership_transfer.cc
             group/lease_book.cc group/leases.cc group/options.cc group/pending_requests.cc group/proposer.cc
             group/query_responder.cc group/quiescence.cc group/readmission.cc group/recovery.cc
             group/snapshot_transfer.cc group/step_context.cc group/timekeeper.cc group/waiting.cc
             group/write_builder.cc group/value_loader.cc value_cache.cc disk_quota.cc
             group/blocked_reads.cc group/local_reads.cc group/read_indexes.cc group/turns.cc group/large_writes.cc
             commit/commit_recovery.cc commit/coordinator.cc commit/snapshot_read.cc commit/transaction_driver.cc
             commit/incarnation_check.cc commit/transaction_plan.cc
             ranges/directory_tasks.cc ranges/range_balancer.cc ranges/range_cache.cc ranges/range_read.cc
             group/reserved_spaces.cc
             LIBS pawl_raft pawl_machine pawl_base)
