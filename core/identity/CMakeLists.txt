pawl_core_library(pawl_identity acquaintances.cc command_line.cc finalization.cc membership.cc source_nodes.cc LIBS pawl_wire pawl_node pawl_birth pawl_base)
