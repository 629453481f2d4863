pawl_library(pawl_site level_oracle.cc machine.cc operator.cc scenario.cc site.cc wires.cc words.cc
             LIBS pawl_under_test pawl_identity pawl_sim_cli)
set_target_properties(pawl_site PROPERTIES UNITY_BUILD ON)
