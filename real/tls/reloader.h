#pragma once
// Reloads a node's certificates when their files change. It polls the contents, which also detects a swapped
// link, and loads a set only after two equal readings, so that a writer can finish.

#include <array>
#include <functional>
#include <mutex>
#include <thread>

#include "real/tls/credentials.h"

namespace pawl::real::tls {

class Reloader {
 public:
  /// `installed` is called, on any thread, after `credentials` got a new context.
  Reloader(Credentials& credentials, Files files, std::function<void()> installed);

  /// Loads these files now, and watches them from now on.
  void reload(const Files& files);

 private:
  /// Certificate, key and CAs; empty for a file that cannot be read.
  using Contents = std::array<std::string, 3>;

  Contents read_contents() const;
  void poll();
  void take(const LoadedContext& loaded, Contents contents);

  Credentials& credentials_;
  std::function<void()> installed_;
  std::mutex mutex_;
  Files files_;
  /// At the last poll, and at the last attempt to load them.
  Contents polled_;
  Contents attempted_;
  bool has_failed_ = false;
  std::jthread thread_;
};

}  // namespace pawl::real::tls
