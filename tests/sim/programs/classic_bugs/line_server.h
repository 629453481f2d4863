#pragma once
// What the servers in C share: the name of their bug, and a loop that passes them one line at a time.

#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char* bug = "";
static int has(const char* name) { return strcmp(bug, name) == 0; }

static void require(int is_ok, const char* what) {
  if (is_ok) return;
  perror(what);
  exit(1);
}

// Requests are short, and a client sends the next only after the answer.
static void serve(void (*answer)(int client, const char* request)) {
  enum { kClientsMax = 512 };
  signal(SIGPIPE, SIG_IGN);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
  require(bind(listener, (const struct sockaddr*)&address, sizeof address) == 0 && listen(listener, 64) == 0,
          "listen");
  struct pollfd polled[kClientsMax] = {{listener, POLLIN, 0}};
  for (int count = 1; poll(polled, count, -1) >= 0;) {
    for (int i = count - 1; i > 0; --i) {
      char request[64] = {0};
      if (polled[i].revents == 0) continue;
      if (read(polled[i].fd, request, sizeof request - 1) > 0) {
        answer(polled[i].fd, request);
      } else {
        close(polled[i].fd);
        polled[i] = polled[--count];
      }
    }
    if (polled[0].revents != 0 && count < kClientsMax)
      polled[count++] = (struct pollfd){accept(listener, NULL, NULL), POLLIN, 0};
  }
}
