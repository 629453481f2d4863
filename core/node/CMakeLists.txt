pawl_core_library(pawl_node effects.cc listing.cc liveness.cc member_order.cc node.cc placement.cc pools.cc rounds.cc routing.cc steward.cc workload.cc
             group/admission.cc group/agreement.cc group/awaiting.cc group/belief.cc group/between_leaders.cc group/calendar.cc
             group/completion.cc group/disk_watch.cc group/following_up.cc group/forwarding.cc group/group.cc group/inquiry.cc
             group/lease_book.cc group/leases.cc group/own_disk.cc group/parting.cc group/readmission.cc group/rest.cc
             group/state_transfer.cc group/waiting.cc
             LIBS pawl_raft pawl_machine pawl_base)
