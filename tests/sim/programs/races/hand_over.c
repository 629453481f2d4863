// Two threads pass calls on a file back and forth as Erlang's do, and yield while they wait. Fails if that is slow.

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

enum { kCalls = 2000 };
static atomic_int has_job;

static void* work(void* unused) {
  for (int i = 0; i < kCalls; ++i) {
    while (!has_job) sched_yield();
    access("absent", F_OK);
    has_job = 0;
  }
  return unused;
}

int main(void) {
  const time_t began = time(NULL);
  pthread_t worker;
  pthread_create(&worker, NULL, work, NULL);
  for (int i = 0; i < kCalls; ++i)
    for (has_job = 1; has_job;) sched_yield();
  return time(NULL) - began > 1;
}
