#pragma once
// Feeds bytes to an HTTP session without a socket.

#include <cstdlib>
#include <deque>

#include "real/edges/http/session.h"

namespace pawl::real::http {

class Harness final : private Loop {
 public:
  explicit Harness(Adapter& adapter) : port_{*this, adapter, buffers_, {}} {
    buffers_.requests.set_limit(1U << 20U);
    buffers_.responses.set_limit(1U << 20U);
  }
  /// Every coroutine has ended, and all memory is given back.
  ~Harness() override {
    run();
    if (port_.running != 0 || buffers_.requests.used != 0 || buffers_.responses.used != 0) std::abort();
  }

  /// The first byte chooses how the others are cut into reads.
  void converse(std::string_view bytes, bool is_http2) {
    if (bytes.empty()) return;
    const std::size_t read_bytes = 1 + static_cast<unsigned char>(bytes.front());
    const auto session = (is_http2 ? http2_session : http1_session)({port_, {}, [] {}});
    using namespace std::string_view_literals;
    if (is_http2) session->receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv);
    for (bytes.remove_prefix(1); !bytes.empty() && !session->is_done();) {
      session->receive(bytes.substr(0, read_bytes));
      bytes.remove_prefix(std::min(read_bytes, bytes.size()));
      do {
        run();
      } while (!session->produce().empty());
    }
  }

  Port& port() { return port_; }

 private:
  void post(std::function<void()> work) override { posted_.push_back(std::move(work)); }
  void post_after(Duration /*delay*/, std::function<void()> work) override { post(std::move(work)); }
  bool is_current_thread() override { return true; }
  Instant monotonic() const override { return {}; }
  WallTime wall() const override { return {}; }
  void run() {
    for (; !posted_.empty(); posted_.pop_front()) posted_.front()();
  }

  Buffers buffers_{nullptr};
  Port port_;
  std::deque<std::function<void()>> posted_;
};

}  // namespace pawl::real::http
