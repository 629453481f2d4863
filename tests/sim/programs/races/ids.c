// A Maelstrom node for unique-ids. Each request gets a thread, which reads the counter and then writes it.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char node[16];
static volatile long counter;

static void field(const char* line, const char* name, const char* format, void* value) {
  const char* const start = strstr(line, name) + strlen(name);
  sscanf(start + strspn(start, "\": "), format, value);
}

static void* answer(void* line) {
  char source[16];
  long id = 0;
  field(line, "\"src", "%15[^\"]", source);
  field(line, "\"msg_id", "%ld", &id);
  const long next = counter + 1;
  counter = next;
  printf("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%ld,\"id\":\"%s-%ld\"}}\n", node,
         source, strstr(line, "node_ids") ? "init" : "generate", id, node, next);
  free(line);
  return NULL;
}

int main(void) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  for (char line[1024]; fgets(line, sizeof line, stdin);) {
    if (node[0] == 0) field(line, "\"dest", "%15[^\"]", node);
    pthread_t thread;
    pthread_create(&thread, NULL, answer, strdup(line));
    pthread_detach(thread);
  }
}
