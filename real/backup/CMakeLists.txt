# Online backup. `pawld restore` is in real/offline.
pawl_library(pawl_real_backup_file file.cc frames.cc LIBS pawl_real_files pawl_wire fmt::fmt)
# `pawl export --from` needs this part, without the host and its storage engines.
pawl_library(pawl_real_backup_replay archive_directory.cc replay.cc segment_file.cc value_spill.cc
             LIBS pawl_real_backup_file pawl_recovery Threads::Threads)
pawl_library(pawl_real_backup last_backup.cc log_server.cc source.cc transfer.cc LIBS pawl_real_backup_replay pawl_real_host)
