pawl_test(checker_search_fuzz_test fuzz_test.cc COMPUTES LIBS pawl_checker LABELS checker)
pawl_test(checker_corpus_test corpus_test.cc LIBS pawl_checker LABELS checker)
pawl_test(checker_search_test search_test.cc LIBS pawl_checker LABELS checker)
pawl_test(checker_parallel_test parallel_test.cc LIBS pawl_checker LABELS checker threads)
