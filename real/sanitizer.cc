// What ThreadSanitizer cannot know of: Debian's gRPC and abseil are not built with it, so it does not see
// their locks and takes every object that passes through them from one thread to another for a race. Only
// stacks with their frames are left out; the node's own threads (loop, disk, inbox) are watched. Linked into
// the programs that speak gRPC.

#if defined(__SANITIZE_THREAD__)
#define PAWL_UNDER_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define PAWL_UNDER_TSAN 1
#endif
#endif

#if defined(PAWL_UNDER_TSAN)
extern "C" const char* __tsan_default_suppressions();
extern "C" const char* __tsan_default_suppressions() {
  return "race:libgrpc\n"
         "race:libgpr\n"
         "race:libabsl_\n"
         "race:grpcpp/\n"
         "deadlock:libgrpc\n"
         // gRPC's threads pass TLS buffers to each other, and those stacks end in OpenSSL.
         "race:libcrypto\n"
         "called_from_lib:libssl.so\n"
         // Nor is RocksDB. It counts the readers of its tables in atomics, so nothing that can be seen says
         // that an iterator had let go of what a flush or a compaction frees.
         "race:librocksdb\n"
         // The CLI exits without shutting gRPC down.
         "thread:grpc_core::Thread\n"
         // Who ends with its disk waits for none of its threads.
         "thread:pawl::real::run_daemon\n";
}
#endif
