# The command line of every program that simulates. CLI11 is slow to compile: one file knows it.
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)

pawl_library(pawl_sim_cli
  cause.cc complain.cc each_site.cc expedition.cc failing_run.cc files.cc hash.cc help.cc interrupt.cc knobs.cc minimal.cc minimize.cc options.cc program.cc
  merge.cc read_results.cc replay.cc run.cc run_limit.cc saved_failure.cc search_progress.cc sites.cc totals.cc verdict.cc
  campaign_progress.cc further_failures.cc job_count.cc moment.cc named_failure.cc result_files.cc
  LIBS pawl_sim pawl_cgroup)
# Headers only: nobody who links this needs it.
target_link_libraries(pawl_sim_cli PRIVATE $<BUILD_INTERFACE:CLI11::CLI11> $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
pawl_cold_library(pawl_sim_cli)
