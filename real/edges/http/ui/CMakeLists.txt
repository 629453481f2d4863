# The status page's files, in a library of their own so that editing one recompiles nothing else.
set(assets index.html style.css icon.svg api.js app.js browse.js cluster.js dom.js events.js format.js plots.js)
set(source ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
add_custom_command(OUTPUT ${source}
                   COMMAND ${CMAKE_COMMAND} "-DASSETS=${assets}" -DOUTPUT=${source} -P embed.cmake
                   DEPENDS ${assets} embed.cmake WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} VERBATIM)
pawl_library(pawl_real_ui_assets ${source})
set_target_properties(pawl_real_ui_assets PROPERTIES UNITY_BUILD OFF)
