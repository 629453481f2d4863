#include "real/tls/reloader.h"

#include <utility>

#include "real/base/stoppable_sleep.h"

namespace pawl::real::tls {
namespace {

constexpr std::chrono::seconds kReloadPollInterval{2};

std::array<std::string, 3> contents_of(const Context& context) {
  return {context.cert_pem, context.key_pem, context.ca_pem};
}

}  // namespace

Reloader::Reloader(Credentials& credentials, Files files, std::function<void()> installed)
    : credentials_(credentials),
      installed_(std::move(installed)),
      files_(std::move(files)),
      polled_(contents_of(*credentials.context())),
      attempted_(polled_),
      thread_([this](const std::stop_token& stop) {
        while (sleep_unless_stopped(stop, kReloadPollInterval)) poll();
      }) {}

void Reloader::reload(const Files& files) {
  const std::lock_guard lock(mutex_);
  files_ = files;
  Contents contents = read_contents();
  take(load_node_context(files_), std::move(contents));
}

Reloader::Contents Reloader::read_contents() const {
  return {read_pem_file(files_.cert).value_or(""), read_pem_file(files_.key).value_or(""),
          read_pem_file(files_.ca).value_or("")};
}

void Reloader::poll() {
  const std::lock_guard lock(mutex_);
  const Contents contents = read_contents();
  const bool is_settled = std::exchange(polled_, contents) == contents;
  if (!is_settled || (contents == attempted_ && !has_failed_)) return;
  const LoadedContext loaded = load_node_context(files_);
  // A rejected set is reported once. It is tried again, because a certificate may not be valid yet.
  if (!loaded && contents == attempted_) return;
  // A writer may have begun since the reading above.
  if (loaded && contents_of(**loaded) != contents) return;
  take(loaded, contents);
}

void Reloader::take(const LoadedContext& loaded, Contents contents) {
  attempted_ = loaded ? contents_of(**loaded) : std::move(contents);
  has_failed_ = !loaded;
  credentials_.reload(loaded);
  if (loaded) installed_();
}

}  // namespace pawl::real::tls
