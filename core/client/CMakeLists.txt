pawl_core_library(pawl_client backoff.cc client.cc held_lock.cc lock_wait.cc look_out.cc request_key.cc verdict.cc
                  watch_backlog.cc watch_cursor.cc watch_events.cc watch_hub.cc watch_memory.cc watch_selection.cc
                  watcher_state.cc LIBS pawl_machine pawl_base)
