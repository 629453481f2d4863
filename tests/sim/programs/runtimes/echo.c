// An echo node in C. Its threads add to a counter under a lock. With the argument "relock" they release the lock
// between reading and writing, which loses updates only if a woken thread runs before the one that woke it.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int total;
static int relocks;

static void* add(void* unused) {
  pthread_mutex_lock(&lock);
  const int before = total;
  usleep(1000);
  if (relocks) {
    pthread_mutex_unlock(&lock);
    pthread_mutex_lock(&lock);
  }
  total = before + 1;
  pthread_mutex_unlock(&lock);
  return unused;
}

static void copy_field(const char* line, const char* name, char* value) {
  const char* field = strstr(line, name);
  if (field == NULL || sscanf(field + strlen(name), " \"%99[^\"]", value) != 1) value[0] = '\0';
}

int main(int argc, char** argv) {
  relocks = argc > 1 && strcmp(argv[1], "relock") == 0;
  char line[4096], source[100], self[100], type[100], echo[100];
  while (fgets(line, sizeof line, stdin)) {
    pthread_t threads[2];
    total = 0;
    for (int i = 0; i < 2; ++i) pthread_create(&threads[i], NULL, add, NULL);
    for (int i = 0; i < 2; ++i) pthread_join(threads[i], NULL);
    if (total != 2) fputs("pawl: {\"violation\": \"an update is lost\"}\n", stderr);
    copy_field(line, "\"src\":", source);
    copy_field(line, "\"dest\":", self);
    copy_field(line, "\"type\":", type);
    copy_field(line, "\"echo\":", echo);
    printf("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,\"echo\":\"%s\"}}\n", self,
           source, type, atoi(strstr(line, "\"msg_id\":") + 9), echo);
    fflush(stdout);
  }
}
