pawl_test(birth_test birth_test.cc birth_world_test.cc COMPUTES LIBS pawl_birth pawl_search LABELS core)
