pawl_core_library(pawl_machine counting.cc fingerprint.cc quota.cc restore.cc root_table.cc roots.cc row.cc row_changes.cc slot.cc state_machine.cc stored_state.cc transaction.cc validate.cc
             locks/digest.cc locks/lock_table.cc locks/locking.cc locks/validate.cc
             requests/answered_requests.cc requests/asked.cc requests/digest.cc requests/request_key.cc requests/request_table.cc
             sequences/digest.cc sequences/sequence.cc sequences/sequence_table.cc sequences/sequencing.cc
             sequences/stored_sequences.cc sequences/validate.cc
             LIBS pawl_base)
