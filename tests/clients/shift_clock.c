// With LD_PRELOAD, adds PAWL_CLOCK_SHIFT_SECONDS to the wall clock of a process.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* time) {
  const int result = (int)syscall(SYS_clock_gettime, clock, time);
  const char* shift = clock == CLOCK_REALTIME ? getenv("PAWL_CLOCK_SHIFT_SECONDS") : NULL;
  if (result == 0 && shift != NULL) time->tv_sec += atol(shift);
  return result;
}
