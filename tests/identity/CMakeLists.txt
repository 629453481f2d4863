pawl_test(identity_test acquaintances_test.cc command_line_test.cc LIBS pawl_identity LABELS core)
