# Backup, restore and recovery from quorum loss.
pawl_core_library(pawl_resume resume.cc LIBS pawl_machine pawl_base)
pawl_core_library(pawl_recovery archive.cc archive_index.cc archive_replay.cc archiver.cc backup_replay.cc barrier.cc
                  data_age.cc issued.cc kept_log.cc later_values.cc log_capture.cc log_reading.cc lost_writes.cc rebuild.cc
                  recovered_ranges.cc recovered_store.cc regroup.cc regroup_records.cc regroup_store.cc
                  salvaged_log.cc survivor.cc suspension_check.cc value_store.cc
                  LIBS pawl_resume pawl_node pawl_wire)
