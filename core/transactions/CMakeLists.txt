# Interactive transactions and the reruns of scripts.
pawl_core_library(pawl_transactions batch.cc interactive.cc kept.cc merged_scan.cc optimistic.cc optimistic_commit.cc
                  prefetch.cc preview.cc rerun.cc scope.cc ticket.cc LIBS pawl_machine pawl_base)
