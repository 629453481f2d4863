# pawl: the command line and the shell.
find_package(absl CONFIG REQUIRED)
find_package(fmt REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libedit REQUIRED IMPORTED_TARGET libedit)

pawl_library(pawl_real_cli certs.cc command.cc flags.cc groups.cc lock_command.cc member_command.cc members.cc render.cc runner.cc shell.cc status.cc supervisor.cc
             transact_command.cc under_lock.cc words.cc
             access_command.cc login.cc
             discovery.cc health.cc member_list.cc survey.cc backup_command.cc resume_command.cc suspended_sequences.cc
             help.cc store_command.cc store_fields.cc store_render.cc store_runner.cc store_table.cc watch.cc
             script_command.cc shell_transaction.cc stream_runner.cc usages.cc
             completion.cc name_kind.cc option_mistakes.cc output.cc suggestion.cc
             backup_export.cc cluster_export.cc export_format.cc export_output.cc transfer_command.cc
             import_command.cc import_file.cc import_sequence.cc backup_rotation.cc backup_upload.cc zone_health.cc
             member_calls.cc member_checks.cc top_command.cc
             confirmation.cc delete_range.cc export_omissions.cc init_command.cc takeover_command.cc
             archive_command.cc archive_nodes.cc archive_uploads.cc
             LIBS pawl_real_etcd_import pawl_transactions pawl_real_grpc_client pawl_real_config fmt::fmt CLI11::CLI11 nlohmann_json::nlohmann_json
                  PkgConfig::libedit absl::strings absl::time absl::int128 pawl_real_duration pawl_real_backup_replay pawl_resume OpenSSL::Crypto)
pawl_cold_library(pawl_real_cli)
# It handles every key, so it is optimised. It uses the CLI's output and login in turn.
pawl_library(pawl_real_etcd_import etcd/change_feed.cc etcd/command.cc etcd/copier.cc etcd/page_planner.cc etcd/size_check.cc
             etcd/source.cc etcd/target.cc
             LIBS pawl_real_cli pawl_real_etcd_keys)
pawl_program(pawl pawl.cc LIBS pawl_sanitizer pawl_real_cli)
