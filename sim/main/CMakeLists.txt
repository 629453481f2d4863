# pawl-sim, which runs both real programs and pawl's own nodes.
pawl_program(pawl-sim main.cc LIBS pawl_site pawl_under_test_cli pawl_sim_programs pawl_sim_cli pawl_version)
if(NOT PAWL_SANITIZE)
  target_sources(pawl-sim PRIVATE memory.cc)
endif()
pawl_each_alone(pawl-sim)
include(whole_program)
