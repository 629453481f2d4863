add_library(pawl_generated INTERFACE)
target_include_directories(pawl_generated SYSTEM INTERFACE ${CMAKE_BINARY_DIR})
add_dependencies(pawl_generated pawl_generate)

set(generated ${CMAKE_CURRENT_BINARY_DIR}/store/messages.cc ${CMAKE_CURRENT_BINARY_DIR}/commit/messages.cc)
pawl_core_library(pawl_machine counting.cc fingerprint.cc quota.cc request_batch.cc restore.cc root_table.cc roots.cc row.cc row_changes.cc slot.cc state_machine.cc stored_state.cc transaction.cc validate.cc
             ranges/directory.cc ranges/range_table.cc ranges/routing.cc ranges/transfer.cc
             locks/digest.cc locks/lock_table.cc locks/locking.cc locks/validate.cc
             requests/answered_requests.cc requests/asked.cc requests/digest.cc requests/request_key.cc requests/request_table.cc
             sequences/digest.cc sequences/sequence.cc sequences/sequence_table.cc sequences/sequencing.cc
             sequences/replay.cc sequences/stored_sequences.cc sequences/validate.cc
             responses.cc commit/footprint.cc commit/ledger.cc commit/operations.cc commit/participant.cc
             commit/probe.cc commit/span_set.cc commit/spans.cc commit/value_cost.cc
             store/applying.cc store/decimal.cc store/ephemeral.cc store/fields.cc store/key_index.cc store/key_table.cc store/version.cc requests/packed_answer.cc store/lifetimes.cc
             store/operations.cc store/reader.cc store/row_tracker.cc store/space.cc store/validate.cc store/writer.cc
             store/cold_value.cc store/needed_values.cc store/version_changes.cc
             store/sequential.cc streams/batch.cc streams/requests.cc streams/streams.cc
             name_kinds.cc store/catalog.cc entry_run.cc store/growth.cc store/recent_history.cc
             store/importing.cc store/values_query.cc
             legacy/claim_holds.cc legacy/editions.cc legacy/stale_expiries.cc
             ${generated}
             LIBS pawl_base pawl_generated)
