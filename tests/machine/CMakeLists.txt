find_package(rapidcheck REQUIRED)

pawl_test(machine_test branches_test.cc guards_test.cc idempotency_test.cc limits_test.cc locks_test.cc name_index_test.cc quota_test.cc remembering_test.cc request_key_test.cc roots_test.cc rows_test.cc
          sequence_guard_test.cc sequence_table_test.cc sequence_test.cc sequences_test.cc sessions_test.cc shared_locks_test.cc times_test.cc
          stored_sequences_test.cc transactions_test.cc
          LIBS pawl_machine LABELS core)
pawl_test(machine_property_test history_property_test.cc request_table_test.cc sequence_property_test.cc
          LIBS pawl_machine rapidcheck LABELS core)
# Random histories are cheap: a thousand of each take a second.
set_tests_properties(machine_property_test PROPERTIES ENVIRONMENT "RC_PARAMS=max_success=1000")
pawl_test(key_store_test clock_recovery_test.cc contention_test.cc data_age_test.cc history_limit_test.cc import_test.cc
          interactive_property_test.cc port_keys_test.cc rewritten_values_test.cc
          name_kinds_test.cc restored_locks_test.cc salvaged_log_test.cc sequence_expiry_test.cc store_limits_test.cc store_property_test.cc
          LIBS pawl_machine pawl_recovery pawl_transactions pawl_wire rapidcheck LABELS core)
pawl_test(heap_test heap_test.cc ../counted_heap.cc LIBS pawl_node fmt::fmt LABELS core)
