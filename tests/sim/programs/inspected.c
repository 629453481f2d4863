// The program that inspection_test.py looks at. Usage: inspected serve|ask|ask_often|node|once
// With $ENDING, its third piece of work after $STARTS starts ends in that way.
#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

int start, count;
volatile int* nowhere;
pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

void end_badly(const char* ending) {
  if (strcmp(ending, "crash") == 0) *nowhere = 1;
  if (strcmp(ending, "exit") == 0) exit(3);
  for (;;) {
  }
}

int work(void) {
  pthread_mutex_lock(&mutex);
  const int number = ++count;
  FILE* file = fopen("count", "w");
  fprintf(file, "count %d\n", number);
  fclose(file);
  if (getenv("ENDING") && start >= atoi(getenv("STARTS")) && number == 3) end_badly(getenv("ENDING"));
  pthread_mutex_unlock(&mutex);
  return number;
}

// A single step would show in the flags, and it meets a call, an emulated instruction and a blocked SIGTRAP.
void awkward(void) {
  unsigned long flags;
  __asm__ volatile("sub $128, %%rsp; pushfq; pop %0; add $128, %%rsp" : "=r"(flags));
  __asm__ volatile("rdtsc" ::: "rax", "rdx");
  __asm__ volatile("mov $39, %%eax; syscall" ::: "rax", "rcx", "r11");
  sigset_t mask;
  pthread_sigmask(SIG_BLOCK, NULL, &mask);
  if ((flags & 0x100) != 0 || !sigismember(&mask, SIGTRAP)) abort();
}

void in_child(int number) { _exit(number % 2); }

void* serve(void* listener) {
  sigset_t trap;
  sigemptyset(&trap);
  sigaddset(&trap, SIGTRAP);
  pthread_sigmask(SIG_BLOCK, &trap, NULL);
  for (;;) {
    const int connection = accept(*(int*)listener, NULL, NULL);
    const int number = work();
    awkward();
    const pid_t child = fork();
    if (child == 0) in_child(number);
    waitpid(child, NULL, 0);
    dprintf(connection, "number %d\n", number);
    close(connection);
  }
}

void ask(void) {
  struct addrinfo* server;
  getaddrinfo("n0", "80", &(struct addrinfo){.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, &server);
  const int connection = socket(AF_INET, SOCK_STREAM, 0);
  for (int option = SO_RCVTIMEO; option <= SO_SNDTIMEO; ++option)
    setsockopt(connection, SOL_SOCKET, option, &(struct timeval){0, 200000}, sizeof(struct timeval));
  char answer[64] = "";
  if (connect(connection, server->ai_addr, server->ai_addrlen) == 0 && read(connection, answer, 63) > 0)
    fputs(answer, stdout);
  close(connection);
}

// It speaks just enough of Maelstrom's protocol for the workload `unique-ids`.
void node(void) {
  for (char line[999], source[32]; fgets(line, sizeof line, stdin);) {
    sscanf(strstr(line, "\"src\"") + 5, "%*[: ]\"%31[^\"]", source);
    const int is_init = strstr(line, "\"init\"") != NULL;
    printf("{\"src\":\"n0\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,\"id\":%d}}\n", source,
           is_init ? "init" : "generate", atoi(strstr(line, "\"msg_id\"") + 9), is_init ? 0 : work());
    fflush(stdout);
  }
}

int main(int, char** arguments) {
  start = atoi(getenv("PAWL_START"));
  signal(SIGPIPE, SIG_IGN);
  if (strcmp(arguments[1], "ask") == 0) ask();
  for (; strcmp(arguments[1], "ask_often") == 0; usleep(100000)) ask();
  if (strcmp(arguments[1], "node") == 0) node();
  while (strcmp(arguments[1], "once") == 0 && work() < 9) usleep(100000);
  if (strcmp(arguments[1], "serve") != 0) return 0;
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
  if (bind(listener, (struct sockaddr*)&address, sizeof address) != 0 || listen(listener, 9) != 0) return 1;
  pthread_t other;
  pthread_create(&other, NULL, serve, &listener);
  serve(&listener);
}
