// One number in a mapped file, served by a worker that a parent restarts. Usage: mapped_store [BUG]
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "line_server.h"

enum { kPage = 4096, kSize = 4 * kPage };
static char* pages;
static FILE* audit;

static void answer(int client, const char* request) {
  long* const value = (long*)(pages + 2 * kPage);
  if (request[0] == 'r') return (void)(*value == 0 ? dprintf(client, "null\n") : dprintf(client, "%ld\n", *value));
  *value = atol(request + strlen("write "));
  const int flags = has("asynchronous-msync") ? MS_ASYNC : MS_SYNC;
  require(msync(has("msync-of-wrong-page") ? pages : (char*)value, kPage, flags) == 0, "msync");
  // The audit log is optional, and is given up on a full disk.
  if ((audit != NULL || has("uses-closed-log")) && (fprintf(audit, "%4000s", request) < 0 || fflush(audit) != 0)) {
    fclose(audit);
    audit = NULL;
  }
  dprintf(client, "true\n");
}

int main(int argc, char** argv) {
  if (argc > 1) bug = argv[1];
  for (int status = 0; fork() != 0;)
    if (wait(&status) > 0 && WIFEXITED(status)) return 1;
  const int file = open("number.db", O_CREAT | O_RDWR, 0644);
  require(posix_fallocate(file, 0, kSize) == 0 && fsync(file) == 0 && fsync(open(".", O_RDONLY)) == 0, "open");
  pages = mmap(NULL, kSize, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  audit = fopen("/tmp/audit", "w");
  serve(answer);
}
