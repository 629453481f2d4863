pawl_core_library(pawl_raft belief.cc changing.cc configuration.cc election.cc following.cc invariants.cc leading.cc log.cc memberships.cc message.cc output.cc progress.cc
             raft.cc resting.cc returning.cc reads.cc replica_reads.cc snapshot_receiving.cc snapshot_sending.cc standing_by.cc
             LIBS pawl_base)
