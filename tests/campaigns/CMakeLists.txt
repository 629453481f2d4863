# The store's fault campaigns. tests/real/clients finds the interpreter that has gRPC.
add_test(NAME store_events_test COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/store_events_test.py)

function(store_campaign name labels)
  add_test(NAME store_campaign_${name}
           COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/store.py --bin ${CMAKE_BINARY_DIR}/bin ${ARGN})
  set_tests_properties(store_campaign_${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 SKIP_RETURN_CODE 77)
endfunction()

store_campaign(short real --rounds 2 --fault-seconds 1)
store_campaign(kills "real;campaign" --rounds 20 --faults kill pause kill kill-all)
store_campaign(power_cuts "real;campaign" --rounds 12 --faults power-cut power-cut-all)
store_campaign(partitions "real;campaign" --rounds 20 --faults partition kill partition pause cut-link)

add_test(NAME stream_campaign
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/streams.py --bin ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(stream_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 900)

add_test(NAME kube_campaign
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/kube.py --bin ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(kube_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 900 SKIP_RETURN_CODE 77)

add_test(NAME kube_move_campaign
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/kube_move.py --bin ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(kube_move_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 900 SKIP_RETURN_CODE 77)

add_test(NAME proxied_restart_campaign
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/proxied_restart.py --bin ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(proxied_restart_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 900 SKIP_RETURN_CODE 77)

# Without --only, the script runs all twenty orders.
add_test(NAME ageing_campaign
         COMMAND ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/ageing.py --bin ${CMAKE_BINARY_DIR}/bin
                )
set_tests_properties(ageing_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 1800)

# ci/compat runs the rows that upgrade from the last release.
set(shapes ${PAWL_SYSTEM_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/shapes.py --bin ${CMAKE_BINARY_DIR}/bin)
add_test(NAME shapes_test COMMAND ${shapes} --only default-flags)
add_test(NAME shapes_campaign COMMAND ${shapes})
set_tests_properties(shapes_test PROPERTIES LABELS "real" TIMEOUT 900)
set_tests_properties(shapes_campaign PROPERTIES LABELS "real;campaign" TIMEOUT 5400)
