# Optimistic transactions, without I/O.
pawl_library(pawl_real_transactions merged_scan.cc optimistic.cc preview.cc LIBS pawl_machine pawl_base)
