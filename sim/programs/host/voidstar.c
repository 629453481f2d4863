// /usr/lib/libvoidstar.so of the simulated hosts. Antithesis' SDKs prefer it to their own file output, which some of
// them buffer. It makes its own system calls, so that programs with any C library can load it. For the same reason
// it is also the program that $ANTITHESIS_STOP_FAULTS names.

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

// The stack begins with the number of the arguments and their addresses. No loader runs, so nothing here may need a
// relocation.
__attribute__((used)) static void stop_faults(const char** stack) {
  const char* seconds = stack[0] == (const char*)2 ? stack[2] : "";
  char message[64];
  size_t size = 0;
  for (const char* text = "{\"pawl_stop_faults\":"; *text != 0; ++text) message[size++] = *text;
  const size_t start = size;
  while (seconds[0] == '0' && seconds[1] >= '0' && seconds[1] <= '9') ++seconds;
  while (size < start + 8 && *seconds >= '0' && *seconds <= '9') message[size++] = *seconds++;
  // A fraction of a second is dropped.
  const bool is_valid = size > start && (*seconds == 0 || *seconds == '.');
  static const char usage[] = "usage: $ANTITHESIS_STOP_FAULTS SECONDS\n";
  message[size++] = '}';
  is_valid ? call(__NR_write, -7777, (long)message, (long)size) : call(__NR_write, 2, (long)usage, sizeof usage - 1);
  call(__NR_exit_group, is_valid ? 0 : 2, 0, 0);
}
__asm__(".text; .globl start_as_program; start_as_program: mov %rsp, %rdi; call stop_faults");
