// A server that hands out IDs. It reserves them on disk in blocks, and still one can be issued twice.
#include <fcntl.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cstdlib>
#include <mutex>
#include <string>
#include <thread>

class Ids {
 public:
  Ids() {
    if (pread(file_, &limit_, sizeof limit_, 0) < 0) std::abort();
    next_ = limit_;
  }

  long take() {
    const std::lock_guard lock(mutex_);
    if (next_ > limit_) reserve();
    return next_++;
  }

 private:
  void reserve() {
    limit_ += 4;
    if (pwrite(file_, &limit_, sizeof limit_, 0) != sizeof limit_) std::abort();
    sync();
  }

  std::mutex mutex_;
  int file_ = open("limit", O_RDWR | O_CREAT, 0644);
  long next_ = 0;
  // The IDs below this one are reserved.
  long limit_ = 0;
};

void answer(int connection, long id) {
  const std::string reply = "HTTP/1.0 200 OK\r\n\r\n" + std::to_string(id);
  send(connection, reply.data(), reply.size(), MSG_NOSIGNAL);
}

void serve(int listener, Ids* ids) {
  while (true) {
    const int connection = accept(listener, nullptr, nullptr);
    char request[1024];
    if (read(connection, request, sizeof request) > 0) answer(connection, ids->take());
    close(connection);
  }
}

int main() {
  Ids ids;
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{AF_INET, htons(8000), {INADDR_ANY}, {}};
  if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) std::abort();
  listen(listener, 16);
  std::thread other(serve, listener, &ids);
  serve(listener, &ids);
}
