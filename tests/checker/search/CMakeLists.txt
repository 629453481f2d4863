pawl_test(checker_search_fuzz_test fuzz_test.cc COMPUTES LIBS pawl_checker LABELS checker)
# The first tier of ci/test runs a tenth of the histories, the second all.
set_tests_properties(checker_search_fuzz_test PROPERTIES ENVIRONMENT PAWL_FUZZ_HISTORIES=2000)
add_test(NAME checker_search_fuzz_test_exhaustive COMMAND checker_search_fuzz_test)
set_tests_properties(checker_search_fuzz_test_exhaustive PROPERTIES LABELS all-cases TIMEOUT 2700)
pawl_test(checker_corpus_test corpus_test.cc LIBS pawl_checker LABELS checker)
pawl_test(checker_search_test search_test.cc LIBS pawl_checker LABELS checker)
pawl_test(checker_parallel_test parallel_test.cc LIBS pawl_checker LABELS checker threads)
