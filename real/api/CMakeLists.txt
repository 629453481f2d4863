# The client API, independent of the protocol that carries it.
pawl_library(pawl_real_api cluster.cc gateway.cc lock_stream.cc methods.cc watches.cc
             LIBS pawl_real_host pawl_client pawl_wire fmt::fmt)
