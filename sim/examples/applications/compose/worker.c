// Has the oldest order of the queue charged, and then removes it. Its image has only musl, and no shell.

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

// Leaves the start of the reply in `reply`, which is empty after a failure.
static void ask(const char* host, const char* port, const char* request, char reply[static 256]) {
  const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  const struct timeval timeout = {.tv_sec = 3};
  struct addrinfo* address = NULL;
  memset(reply, 0, 256);
  if (getaddrinfo(host, port, &hints, &address) != 0) return;
  const int link = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(link, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  if (connect(link, address->ai_addr, address->ai_addrlen) == 0 &&
      send(link, request, strlen(request), MSG_NOSIGNAL) > 0)
    recv(link, reply, 255, 0);
  close(link);
  freeaddrinfo(address);
}

int main(void) {
  for (char order[64], request[256], reply[256];; usleep(200000)) {
    ask("queue", "6379", "LINDEX orders 0\r\n", reply);
    if (sscanf(reply, "$%*d %63s", order) != 1) continue;
    snprintf(request, sizeof request, "POST /charges/%s HTTP/1.0\r\n\r\n", order);
    ask("web", "8000", request, reply);
    if (strncmp(reply, "HTTP/1.0 201", 12) != 0) continue;
    snprintf(request, sizeof request, "LREM orders 0 %s\r\n", order);
    ask("queue", "6379", request, reply);
  }
}
