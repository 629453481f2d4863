pawl_core_library(pawl_identity acquaintances.cc command_line.cc finalization.cc founding.cc membership.cc other_clusters.cc
                  succession.cc takeover.cc
                  LIBS pawl_wire pawl_node pawl_birth pawl_base)
