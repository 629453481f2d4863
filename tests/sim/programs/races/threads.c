// Small programs with two threads, chosen by the argument. All but the last three exit with 0 on Linux.
#define _GNU_SOURCE
#include <assert.h>
#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEPARATE __attribute__((noinline))

extern const unsigned char __executable_start[], etext[];
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile long total;
static atomic_int traps, is_ready;

SEPARATE static void add_with_lock(void) {
  pthread_mutex_lock(&mutex);
  ++total;
  pthread_mutex_unlock(&mutex);
}

static void* repeat(void* step) {
  for (int i = 0; i < 20; ++i) {
    ((void (*)(void))step)();
    usleep(1000);
  }
  return NULL;
}

static void in_two_threads(void (*step)(void)) {
  pthread_t other;
  pthread_create(&other, NULL, repeat, step);
  repeat(step);
  pthread_join(other, NULL);
}

static int is_trap_blocked(void) {
  sigset_t mask;
  pthread_sigmask(SIG_BLOCK, NULL, &mask);
  return sigismember(&mask, SIGTRAP);
}

static sighandler_t trap_handler(void) {
  struct sigaction action;
  sigaction(SIGTRAP, NULL, &action);
  return action.sa_handler;
}

static void count_trap(int signal) {
  ++traps;
  assert(is_trap_blocked());
}

// Its first instruction is the program's own breakpoint.
__asm__(".text\nbreak_here: .cfi_startproc\nint3\nret\n.cfi_endproc");
void break_here(void);

static void trap_twice(void) {
  break_here();
  add_with_lock();
  raise(SIGTRAP);
}

static void handled_trap(void) {
  signal(SIGTRAP, count_trap);
  in_two_threads(trap_twice);
  assert(traps == 80 && trap_handler() == count_trap && !is_trap_blocked());
}

static void keep_trap_pending(void) {
  sigset_t trap;
  sigemptyset(&trap);
  sigaddset(&trap, SIGTRAP);
  pthread_sigmask(SIG_BLOCK, &trap, NULL);
  add_with_lock();
  raise(SIGTRAP);
  add_with_lock();
  assert(is_trap_blocked() && sigwaitinfo(&trap, NULL) == SIGTRAP);
  pthread_sigmask(SIG_UNBLOCK, &trap, NULL);
  add_with_lock();
  assert(!is_trap_blocked());
}

static void blocked_trap(void) {
  in_two_threads(keep_trap_pending);
  assert(trap_handler() == SIG_DFL);
}

static void raise_trap(void) {
  add_with_lock();
  raise(SIGTRAP);
}

static void ignored_trap(void) {
  signal(SIGTRAP, SIG_IGN);
  in_two_threads(raise_trap);
  assert(trap_handler() == SIG_IGN);
}

static void fatal_trap(void) {
  for (int way = 0; way < 3; ++way) {
    if (fork() == 0) {
      if (way == 1) signal(SIGTRAP, SIG_IGN);
      if (way == 2) sigaction(SIGTRAP, &(struct sigaction){.sa_handler = count_trap, .sa_flags = SA_RESETHAND}, NULL);
      in_two_threads(add_with_lock);
      if (way == 2) raise(SIGTRAP);
      way == 0 ? (void)raise(SIGTRAP) : break_here();
      _exit(0);
    }
    int status = 0;
    assert(wait(&status) > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGTRAP);
  }
}

static unsigned long first_checksum;

SEPARATE static unsigned long code_checksum(void) {
  unsigned long sum = 0;
  for (const volatile unsigned char* byte = __executable_start; byte < etext; ++byte) sum = sum * 31 + *byte;
  return sum;
}

static void check_code(void) {
  add_with_lock();
  assert(code_checksum() == first_checksum);
}

static void own_code(void) {
  first_checksum = code_checksum();
  in_two_threads(check_code);
}

// Other memory takes the place of the library's code.
static void unload_library(void) {
  pthread_mutex_lock(&mutex);
  void* const library = dlopen("libz.so.1", RTLD_NOW);
  unsigned long (*const crc)(unsigned long, const char*, unsigned) = dlsym(library, "crc32");
  assert(crc(0, "123456789", 9) == 0xcbf43926);
  dlclose(library);
  enum { kSize = 1 << 16 };
  char* const memory = mmap(NULL, kSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  usleep(3000);
  assert(memory[0] == 0 && memcmp(memory, memory + 1, kSize - 1) == 0);
  munmap(memory, kSize);
  pthread_mutex_unlock(&mutex);
}

static void unloaded_library(void) { in_two_threads(unload_library); }

static void* become_ready(void* unused) {
  usleep(10000);
  is_ready = 1;
  return unused;
}

static void counting_loop(void) {
  pthread_t other;
  pthread_create(&other, NULL, become_ready, NULL);
  unsigned rounds = 0;
  for (unsigned state = 1; !is_ready; state = state * 5 + 1) rounds += state % 3;
  printf("%u\n", rounds);
}

static void* work_with_lock(void* unused) {
  usleep(10000);
  for (int i = 0; i < 3000000; ++i) add_with_lock();
  is_ready = 1;
  return unused;
}

// The working thread runs the same function far more often than this one should be paused in it.
static void counting_loop_with_lock(void) {
  pthread_t other;
  pthread_create(&other, NULL, work_with_lock, NULL);
  while (!is_ready) add_with_lock();
}

// Each turn of one thread ends the other's wait.
static void* leave_name(void* name) {
  while (!is_ready) total = (long)name;
  return NULL;
}

static void two_loops(void) {
  pthread_t other;
  pthread_create(&other, NULL, become_ready, NULL);
  pthread_create(&other, NULL, leave_name, "other");
  leave_name("main");
}

static void endless_loop(void) {
  pthread_t other;
  pthread_create(&other, NULL, become_ready, NULL);
  for (;;) total += 3 * total + 1;
}

SEPARATE static void add_without_lock(void) {
  const long before = total;
  total = before + 1;  // The race.
}

static void lost_update(void) {
  in_two_threads(add_without_lock);
  assert(total == 40);
}

static void crash(void) {
  in_two_threads(add_with_lock);
  *(volatile int*)NULL = 0;
}

int main(int count, char** arguments) {
#define CASE(name) \
  if (strcmp(arguments[1], #name) == 0) return name(), 0
  CASE(handled_trap);
  CASE(blocked_trap);
  CASE(ignored_trap);
  CASE(fatal_trap);
  CASE(own_code);
  CASE(unloaded_library);
  CASE(counting_loop);
  CASE(counting_loop_with_lock);
  CASE(two_loops);
  CASE(endless_loop);
  CASE(lost_update);
  CASE(crash);
  return 2;
}
