// A set of numbers in a log with checksums. Usage: log_store [BUG]
#define _GNU_SOURCE
#include <fcntl.h>

#include "line_server.h"

struct Record {
  long checksum;
  char payload[1484];
  long number;
};

static long numbers[100000];
static int count;
static int file;
static int directory;
static FILE* buffered;

static void recover(void) {
  file = open("wal", O_CREAT | O_RDWR | (has("appends-after-torn-tail") ? O_APPEND : 0), 0644);
  directory = open(".", O_RDONLY);
  // What a killed server has written may be only in the page cache. So may what it has failed to sync, and no
  // further sync writes that.
  if (!has("no-fsync-after-recovery")) require(fsync(file) == 0, "fsync");
  if (!has("trusts-cache-after-fsync-error")) posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  struct Record record;
  ssize_t size = 0;
  while ((size = read(file, &record, sizeof record)) == sizeof record &&
         (record.checksum == ~record.number || has("no-checksum")))
    numbers[count++] = record.number;
  if (size > 0 && has("aborts-at-torn-tail")) abort();
  if (size > 0 && !has("appends-after-torn-tail"))
    require(ftruncate(file, count * sizeof record) == 0, "ftruncate");
  if (!has("no-fsync-after-recovery")) require(fsync(file) == 0, "fsync");
  if (!has("new-file-without-directory-fsync")) require(fsync(directory) == 0, "fsync");
  lseek(file, count * sizeof record, SEEK_SET);
  buffered = fdopen(file, "r+");
}

static int append(const struct Record* record) {
  if (has("no-fflush")) return fwrite(record, sizeof *record, 1, buffered) == 1;
  const ssize_t size = pwrite(file, record, sizeof *record, count * sizeof *record);
  if (size < 0) return has("ignores-full-disk");
  return size == sizeof *record || has("ignores-short-write");
}

static void make_durable(void) {
  if (has("no-fsync")) return;
  if (has("sync-file-range")) return (void)sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
  if (has("ignores-fsync-error")) return (void)fdatasync(file);
  while (fdatasync(has("fsync-of-wrong-file") ? directory : file) != 0) {
    require(has("retries-fsync"), "fdatasync");
    usleep(10000);
  }
}

static void answer(int client, const char* request) {
  if (request[0] == 'r') {
    static char list[1 << 20];
    char* end = list;
    for (int i = 0; i < count; ++i) end += sprintf(end, "%s%ld", i > 0 ? "," : "", numbers[i]);
    *end = '\0';
    return (void)dprintf(client, "[%s]\n", list);
  }
  struct Record record = {.number = atol(request + strlen("add "))};
  record.checksum = ~record.number;
  memset(record.payload, 'x', sizeof record.payload);
  if (!append(&record)) return (void)dprintf(client, "error\n");
  if (has("replies-before-fsync")) dprintf(client, "true\n");
  make_durable();
  numbers[count++] = record.number;
  if (!has("replies-before-fsync")) dprintf(client, "true\n");
}

int main(int argc, char** argv) {
  if (argc > 1) bug = argv[1];
  recover();
  serve(answer);
}
