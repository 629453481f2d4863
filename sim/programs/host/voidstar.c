// /usr/lib/libvoidstar.so of the simulated hosts. Antithesis' SDKs prefer it to their own file output, which some of
// them buffer. It makes its own system calls, so that programs with any C library can load it.

#include <asm/unistd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static long call(long number, long first, long second, long third) {
  __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third) : "rcx", "r11", "memory");
  return number;
}

// The descriptor is kReportDescriptor.
void fuzz_json_data(const char* message, size_t size) { call(__NR_write, -7777, (long)message, (long)size); }

void fuzz_flush(void) {}

uint64_t fuzz_get_random(void) {
  uint64_t number = 0;
  call(__NR_getrandom, (long)&number, sizeof number, 0);
  return number;
}

// Instrumented programs need these to load. The simulator does not use their coverage.
void fuzz_set_source_name(const char* name) {}
size_t init_coverage_module(size_t edge_count, const char* symbol_file) { return 0; }
bool notify_coverage(size_t edge) { return false; }
void __sanitizer_cov_trace_pc_guard_init(uint32_t* begin, uint32_t* end) {}
void __sanitizer_cov_trace_pc_guard(uint32_t* guard) {}
void __sanitizer_cov_trace_pc_guard_internal(uint32_t* guard, uint64_t edge) {}
