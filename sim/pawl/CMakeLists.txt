# pawl as the simulator's system under test.
pawl_schema(pawl_scenario_proto sim/pawl/scenario.proto LIBS pawl_sim_proto)

pawl_library(pawl_under_test
  disk_image.cc folder.cc group_steps.cc impatient_operator.cc log_files.cc node.cc phases.cc render.cc render_store.cc system.cc system_oracles.cc tell.cc
  wire/byte_forms.cc wire/lies.cc wire/round_trip.cc wire/stored_versions.cc
  client/chronicle.cc client/listings.cc client/locks.cc client/malformed.cc client/scripts.cc
  client/pipelines.cc client/renewals.cc client/session.cc client/slow_links.cc client/strange_keys.cc client/transactions.cc
  store/counters.cc store/idempotency_records.cc store/lock_model.cc store/retries.cc store/roots.cc store/sequence_model.cc store/validity.cc
  oracle/refusal_causes.cc oracle/attention.cc oracle/bounds.cc oracle/claims_kept.cc oracle/claims_told.cc oracle/guarded.cc oracle/judgement.cc oracle/live_history.cc oracle/lock_order.cc oracle/lock_service.cc
  oracle/log_book.cc oracle/oracles.cc oracle/promises.cc oracle/quotas.cc oracle/rules.cc oracle/service.cc
  oracle/disk_growth.cc oracle/lease_grace.cc oracle/lease_promises.cc oracle/member_changes.cc oracle/pipeline_order.cc
  oracle/farewell.cc oracle/precedence.cc oracle/probation.cc oracle/repose.cc oracle/routing.cc oracle/vigil.cc oracle/zone_spread.cc
  store/ephemeral_locks.cc store/ephemeral_model.cc store/ephemeral_oracle.cc store/workloads_ephemeral.cc
  store/cluster_state.cc store/execution.cc store/key_history.cc store/key_writes.cc store/listing_checks.cc store/lock_state.cc store/refusals.cc
  store/oracle.cc store/read_checks.cc store/replay.cc store/serial_order.cc store/stored_state.cc store/write_checks.cc
  store/generator.cc store/watcher.cc store/workloads.cc
  store/stored_streams.cc store/stream_model.cc store/stream_workloads.cc
  scenario/draw.cc scenario/draw_store.cc scenario/draw_zones.cc scenario/scenario.cc scenario/validate.cc
  restore/contents_check.cc restore/disasters.cc restore/old_cluster.cc restore/restored_node.cc restore/service_check.cc
  restore/archive_host.cc restore/archive_trial.cc
  restore/copies.cc restore/meetings.cc restore/neighbourhood.cc restore/regroup_check.cc restore/source_return.cc
  oracle/cost.cc oracle/responses.cc store/accounting.cc store/key_ages.cc store/request_limits.cc store/told_leases.cc
  oracle/lease_bound.cc store/reply_order.cc store/workloads_pipeline.cc
  store/range_moves.cc store/workloads_ranges.cc
  store/progress.cc store/workloads_contention.cc store/workloads_malformed.cc store/workloads_scripts.cc
  store/imports.cc store/workloads_import.cc
  audit/entry_forecast.cc audit/forks.cc audit/hashes.cc audit/node_audit.cc audit/operator_orders.cc audit/reports.cc
  audit/retry_audit.cc audit/watch_audit.cc store/workloads_edges.cc
  LIBS pawl_sim pawl_sim_scenario pawl_node pawl_client pawl_transactions pawl_wire pawl_journal pawl_identity pawl_recovery pawl_scenario_proto)

add_subdirectory(explore)
add_subdirectory(site)
pawl_library(pawl_under_test_cli cli/blame_raft.cc cli/explore.cc LIBS pawl_under_test pawl_explore pawl_sim_cli)
# What every step of a node passes through is one file to the compiler, which then can join it.
set_source_files_properties(
  disk_image.cc folder.cc group_steps.cc impatient_operator.cc node.cc phases.cc system.cc system_oracles.cc
  oracle/refusal_causes.cc oracle/bounds.cc oracle/claims_kept.cc oracle/log_book.cc oracle/oracles.cc
  oracle/promises.cc oracle/quotas.cc
  PROPERTIES UNITY_GROUP step)
pawl_together(pawl_under_test "^audit/" "^client/" "^oracle/" "^restore/" "^scenario/" "^store/(generator|stream_workloads|watcher|workloads)" "^store/(counters|idempotency_records|lock_model|roots|validity)" "^store/"
              "^(wire/|log_files|render|tell)")
set_target_properties(pawl_under_test PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
