pawl_core_library(pawl_client backoff.cc client.cc held_lock.cc lock_wait.cc look_out.cc request_key.cc verdict.cc
                  watch_cursor.cc watch_hub.cc watch_selection.cc LIBS pawl_machine pawl_base)
