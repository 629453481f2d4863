# The linearizability checker: of the rest of pawl, it includes only core/unicode.
find_package(fmt REQUIRED)
find_package(Threads REQUIRED)
# All of it goes into a shared library as well (c/), where only C's functions are seen.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
add_compile_options(-fno-semantic-interposition)

# Debian has fmt as a shared library only; a program linked statically needs the definitions in an archive.
add_library(pawl_fmt STATIC fmt.cc)
target_link_libraries(pawl_fmt PUBLIC pawl_warnings)
target_include_directories(pawl_fmt SYSTEM PUBLIC $<TARGET_PROPERTY:fmt::fmt,INTERFACE_INCLUDE_DIRECTORIES>)

pawl_library(pawl_checker_history
  history/account.cc history/by_time.cc history/byte_source.cc history/controls.cc history/event_fields.cc history/event_forms.cc history/event_line.cc history/event_process.cc history/event_reader.cc history/history.cc history/key_guess.cc history/keys.cc
  history/large_pages.cc history/lexer.cc history/lexer_pass.cc history/log_lines.cc history/markup.cc history/names.cc history/raw_event.cc history/transactions.cc history/value.cc history/writer.cc
  LIBS pawl_fmt pawl_unicode)

pawl_hot(pawl_checker_history)
pawl_parses(pawl_checker_history)
add_subdirectory(decide)
add_subdirectory(transactions)
add_subdirectory(workloads)

pawl_library(pawl_checker
  check.cc evidence.cc judge_transactions.cc judge_workload.cc kept_parts.cc listings.cc notes.cc model/catalog.cc model/key_value.cc model/transactions.cc search/configuration.cc search/explain.cc search/judge.cc search/optional_cuts.cc search/problem.cc search/search.cc search/timeline.cc
  search/verify.cc search/visited.cc reply_match.cc stale_read.cc success_counts.cc
  LIBS pawl_checker_decide pawl_checker_transactions pawl_checker_workloads pawl_checker_history Threads::Threads)

add_subdirectory(own)
add_subdirectory(page)
add_subdirectory(knossos)

pawl_library(pawl_cgroup cli/cgroup.cc LIBS pawl_fmt)
pawl_library(pawl_checker_cli
  cli/arguments.cc cli/both_orders.cc cli/brief.cc cli/brought_model.cc cli/complain.cc cli/extras.cc cli/junit.cc cli/levels.cc cli/limits.cc cli/live.cc cli/long_transactions.cc cli/memory_limit.cc cli/option_words.cc cli/progress.cc cli/report.cc cli/tallies.cc cli/version.cc
  LIBS pawl_cgroup pawl_checker pawl_checker_own pawl_checker_page pawl_checker_knossos)
pawl_knows_version(cli/version.cc)
# CLI11 is slow to compile, so edits to the other files leave this one alone.
set_source_files_properties(cli/arguments.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
pawl_program(pawl-check cli/pawl_check.cc LIBS pawl_checker_cli)
if(PAWL_SANITIZE STREQUAL "" AND NOT PAWL_FUZZ)
  # Small histories are judged in less time than the loader needs to find five libraries.
  target_link_options(pawl-check PRIVATE -static-pie)
endif()
add_subdirectory(c)
