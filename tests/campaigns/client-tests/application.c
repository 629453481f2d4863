// An application with hiredis that takes numbers until its standard input ends; tests/campaigns/redis_clients.py reads what it says.
//   application hiredis plain SEQUENCE HOST:PORT,...
// hiredis knows one server and does not connect again by itself: the application calls redisReconnect.
#include <hiredis/hiredis.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const char* sequence;
static redisContext* connection;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  return (double)time.tv_sec * 1e3 + (double)time.tv_nsec / 1e6;
}

// Sends the commands in one go and says the numbers in the last `wanted` answers, or the first error.
static void attempt(const char* what, const char* const* commands, int count, int wanted) {
  const double began = now();
  char said[256] = "";
  if (connection->err) redisReconnect(connection);
  for (int i = 0; i < count; ++i) redisAppendCommand(connection, commands[i], sequence);
  for (int i = 0; i < count && said[0] != '!'; ++i) {
    redisReply* reply = NULL;
    if (connection->err || redisGetReply(connection, (void**)&reply) != REDIS_OK) {
      snprintf(said, sizeof said, "! %s", connection->errstr);
    } else if (reply->type == REDIS_REPLY_ERROR) {
      snprintf(said, sizeof said, "! %s", reply->str);
    } else if (i >= count - wanted) {
      const size_t numbers = reply->type == REDIS_REPLY_ARRAY ? reply->elements : 1;
      for (size_t j = 0; j < numbers; ++j) {
        const size_t end = strlen(said);
        const redisReply* number = reply->type == REDIS_REPLY_ARRAY ? reply->element[j] : reply;
        snprintf(said + end, sizeof said - end, "%lld ", number->integer);
      }
    }
    freeReplyObject(reply);
  }
  printf("%s %f %f %s\n", what, began, now(), said);
  fflush(stdout);
}

static void take_in_pipelines(void) {
  attempt("pipeline", (const char*[]){"INCR %s", "INCR %s"}, 2, 2);
  attempt("multi", (const char*[]){"MULTI", "INCR %s", "INCR %s", "EXEC"}, 4, 1);
}

int main(int argc, char** argv) {
  if (argc != 5) return 64;
  sequence = argv[3];
  char* port = strchr(argv[4], ':');
  *port++ = '\0';
  // A write to a connection that is gone would end the process.
  signal(SIGPIPE, SIG_IGN);
  connection = redisConnect(argv[4], atoi(port));
  take_in_pipelines();
  struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
  while (poll(&input, 1, 2) == 0) attempt("incr", (const char*[]){"INCR %s"}, 1, 1);
  take_in_pipelines();
  return 0;
}
