pawl_core_library(pawl_journal batch.cc journal.cc needs.cc record.cc recovery.cc replay.cc salvage.cc sector.cc
                  LIBS pawl_wire pawl_raft pawl_base)
