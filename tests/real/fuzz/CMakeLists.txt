# Fuzzers of the parsers behind the client ports, and of backup files. ci/fuzz runs them.
pawl_parses(pawl_real_http pawl_real_rest pawl_real_etcd_port pawl_real_api pawl_real_scripts pawl_real_backup
            pawl_real_backup_file pawl_real_backup_replay)
pawl_fuzzer(rest_fuzzer rest_fuzzer.cc LIBS pawl_real_rest)
pawl_fuzzer(grpc_fuzzer grpc_fuzzer.cc LIBS pawl_real_http)
pawl_fuzzer(etcd_json_fuzzer etcd_json_fuzzer.cc LIBS pawl_real_etcd_port)
pawl_fuzzer(token_fuzzer token_fuzzer.cc LIBS pawl_real_api)
pawl_fuzzer(lua_pattern_fuzzer lua_pattern_fuzzer.cc LIBS pawl_real_scripts)
pawl_fuzzer(backup_fuzzer backup_fuzzer.cc LIBS pawl_real_backup)
