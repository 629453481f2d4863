// Several processes insert rows into one database in WAL mode, and checkpoint it. Afterwards the database must be
// intact, and hold each row that was committed.
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

enum { kWriters = 3, kRounds = 600, kPauseMicrosecondsMax = 4000 };

static void fail(const char* what, const char* why) {
  fprintf(stderr, "%s: %s\n", what, why);
  exit(1);
}

static int keep_first_value(void* value, int count, char** values, char** names) {
  snprintf(value, 200, "%s", values[0]);
  return 0;
}

// Returns the first value of the last row, or null if the database was busy.
static const char* query(sqlite3* db, const char* sql) {
  static char value[200];
  const int code = sqlite3_exec(db, sql, keep_first_value, value, NULL);
  if (code != SQLITE_OK && code != SQLITE_BUSY) fail(sql, sqlite3_errmsg(db));
  return code == SQLITE_OK ? value : NULL;
}

static sqlite3* open_database(void) {
  sqlite3* db = NULL;
  if (sqlite3_open("rows.db", &db) != SQLITE_OK) fail("open", sqlite3_errmsg(db));
  sqlite3_busy_timeout(db, 10000);
  query(db, "pragma synchronous = normal");
  return db;
}

static void write_rows(atomic_int* committed) {
  sqlite3* const db = open_database();
  for (int round = 0; round < kRounds; ++round) {
    unsigned lot = 0;
    if (getrandom(&lot, sizeof lot, 0) < 0) fail("getrandom", "failed");
    if (lot % 2 == 0)
      *committed += query(db, "insert into rows values (zeroblob(1500))") != NULL;
    else
      query(db, "pragma wal_checkpoint");
    usleep(lot / 2 % kPauseMicrosecondsMax);
  }
  sqlite3_close(db);
}

int main(void) {
  sqlite3* db = open_database();
  query(db, "pragma journal_mode = wal; create table rows (content)");
  sqlite3_close(db);
  atomic_int* const committed = mmap(NULL, sizeof *committed, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (int i = 0; i < kWriters; ++i) {
    if (fork() != 0) continue;
    write_rows(committed);
    return 0;
  }
  for (int status = 0; wait(&status) > 0;)
    if (status != 0) return 1;
  db = open_database();
  const char* const integrity = query(db, "pragma integrity_check");
  if (strcmp(integrity, "ok") != 0) fail("the database is corrupt", integrity);
  const int found = atoi(query(db, "select count(*) from rows"));
  if (found == *committed) return 0;
  fprintf(stderr, "%d rows were committed, but the database has %d\n", *committed, found);
  return 1;
}
