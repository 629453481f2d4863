# Histories of any size, in Jepsen's EDN, for the figures of the checker.
find_package(fmt REQUIRED)
pawl_program(pawl-history-gen generate.cc LIBS fmt::fmt)
