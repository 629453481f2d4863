# The simulator: virtual time, faulty network and disks, clients as fibers, searches, pages. It knows no system under test.
find_package(Boost 1.74 REQUIRED COMPONENTS context)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

# The timeline page is joined from its parts at build time.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/evidence/page)
file(GLOB page_parts CONFIGURE_DEPENDS ${page}/*.html ${page}/*.css ${page}/*.js)
add_custom_command(
  OUTPUT ${CMAKE_BINARY_DIR}/sim/evidence/timeline.html.inc
  COMMAND ${CMAKE_COMMAND} -DIN=${page}/timeline.html -DOUT=${CMAKE_BINARY_DIR}/sim/evidence/timeline.html.inc
          -P ${CMAKE_SOURCE_DIR}/checker/page/embed.cmake
  DEPENDS ${page_parts} ${CMAKE_SOURCE_DIR}/checker/page/embed.cmake)

# The exhaustive search knows no simulator: any value can be its world.
pawl_library(pawl_search explore/frontier.cc LIBS pawl_base)

find_package(Threads REQUIRED)
pawl_library(pawl_sim
  choice/recording.cc choice/stream.cc
  client/fiber.cc client/session.cc
  evidence/evidence.cc evidence/failure_record.cc evidence/minimal_story.cc evidence/named_values.cc
  evidence/plots.cc evidence/stacks.cc evidence/timeline.cc ${CMAKE_BINARY_DIR}/sim/evidence/timeline.html.inc
  system/small_bounds.cc
  isolation/isolate.cc isolation/remote_run.cc isolation/shared_log.cc isolation/worker.cc
  oracle/campaign_counts.cc oracle/counts.cc oracle/findings.cc oracle/history_check.cc
  run/coverage_report.cc run/determinism.cc run/origin.cc run/site_faults.cc base/secrets.cc base/strings.cc base/subprocess.cc base/user_files.cc
  run/campaign.cc oracle/floors.cc run/marks.cc run/performance.cc run/report.cc run/results.cc run/run.cc trace/story.cc base/strikes.cc trace/trace.cc
  search/cause.cc search/cause_text.cc search/failure.cc search/hold_places.cc search/hush.cc search/minimize.cc search/reduce.cc
  search/saved_faults.cc search/shorten.cc search/smallest.cc search/trials.cc search/whole_faults.cc
  workload/history.cc workload/operation.cc
  oracle/property_counts.cc run/campaign_page.cc run/junit.cc
  base/event_queue.cc world/fault_text.cc world/links.cc world/message_census.cc world/nemesis.cc world/nemesis_absences.cc
  world/traps.cc
  LIBS pawl_search pawl_base pawl_marks pawl_checker pawl_checker_page Boost::context fmt::fmt Threads::Threads)
# It has only headers, so nobody who links this library needs it.
target_link_libraries(pawl_sim PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)

# What every event passes through is one file to the compiler, which then can join it.
if(NOT CMAKE_UNITY_BUILD)
  set_source_files_properties(
    choice/stream.cc client/fiber.cc client/session.cc oracle/findings.cc run/marks.cc base/strikes.cc trace/trace.cc
    base/event_queue.cc world/links.cc
    PROPERTIES UNITY_GROUP event)
  set_target_properties(pawl_sim PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endif()

# It runs once for each failure, and optimising its JSON library takes long.
set_source_files_properties(evidence/failure_record.cc PROPERTIES COMPILE_OPTIONS -O0 SKIP_UNITY_BUILD_INCLUSION ON)

# The page is longer than what a compiler need take as one literal; ours take it.
set_source_files_properties(evidence/timeline.cc PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings
                            SKIP_UNITY_BUILD_INCLUSION ON)

add_subdirectory(scenario)
add_subdirectory(cli)
add_subdirectory(linux)
add_subdirectory(programs)
add_subdirectory(pawl)
add_subdirectory(main)
