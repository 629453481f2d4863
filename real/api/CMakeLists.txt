# The client API, independent of the protocol that carries it.
find_package(absl CONFIG REQUIRED)
pawl_library(pawl_real_api client_call.cc cluster.cc gateway.cc lock_stream.cc methods.cc scripts.cc transaction_token.cc transactions.cc watch_driver.cc watches.cc
             activity.cc guarded_streams.cc method_access.cc queued_locks.cc spaces.cc stream_reply.cc streams.cc users.cc
             LIBS pawl_real_auth pawl_real_backup pawl_real_host pawl_real_scripts pawl_transactions pawl_client pawl_wire absl::strings fmt::fmt)
