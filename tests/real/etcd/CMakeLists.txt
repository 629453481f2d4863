# The etcd API. tests/real/clients finds the interpreter that has gRPC.
function(etcd_test name labels program)
  add_test(NAME etcd_${name}
           COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${program} ${CMAKE_BINARY_DIR}/bin ${ARGN})
  set_tests_properties(etcd_${name} PROPERTIES LABELS "${labels}" TIMEOUT 600)
endfunction()

etcd_test(differential_test real differential_test.py)
etcd_test(services_test "real;threads" services_test.py Quick)
etcd_test(security_test "real;threads" security_test.py)
etcd_test(adapter_test real adapter_test.py OneNode NoQuorum)
etcd_test(differential_campaign "real;campaign" differential_test.py --seed 2 --seeds 10 --steps 1500 --nodes 3)
etcd_test(faults_test "real;campaign" services_test.py Faults)
etcd_test(retries_test "real;campaign" adapter_test.py Retries)
etcd_test(migration_test real migration_test.py Quick)
etcd_test(operations_test real operations_test.py)
etcd_test(watchers_test "real;threads" watchers_test.py Limits)
etcd_test(migration_campaign "real;campaign" migration_test.py Faults)
etcd_test(watchers_campaign "real;campaign" watchers_test.py Many)
