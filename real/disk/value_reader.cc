#include "real/disk/value_reader.h"

#include <expected>
#include <system_error>
#include <utility>

#include "core/machine/store/cold_value.h"
#include "core/wire/row.h"
#include "real/disk/row_keys.h"

namespace pawl::real {
namespace {

constexpr std::size_t kValueThreadsMax = 4;

std::expected<std::string, Failure> get_existing(const Backend& backend, const std::string& key) {
  auto bytes = backend.get(key);
  if (!bytes) return std::unexpected(row_keys::damaged(bytes.error()));
  if (!*bytes) return std::unexpected(row_keys::damaged("a stored value is missing"));
  return **std::move(bytes);
}

std::expected<node::ValuesRead, Failure> load_values(const Backend& backend, const node::ReadValues& wanted) {
  const auto stored_mark = get_existing(backend, row_keys::in_group(wanted.group, row_keys::kMark));
  if (!stored_mark) return std::unexpected(stored_mark.error());
  const auto mark = wire::decode_applied(*stored_mark);
  if (!mark) return std::unexpected(row_keys::damaged(mark.error().detail));
  const std::string prefix = row_keys::prefix_of(wanted.group, mark->is_second_range);
  node::ValuesRead read{.values = {}, .group = wanted.group};
  for (const Bytes& cold : wanted.values) {
    const std::string key = wire::encode_row_key(store::cold_part(cold).row);
    const auto bytes = get_existing(backend, prefix + key);
    if (!bytes) return std::unexpected(bytes.error());
    const auto row = wire::decode_row(key, *bytes);
    const auto* stored = row ? std::get_if<machine::StoreRow>(&*row) : nullptr;
    if (stored == nullptr || !store::holds_value(*stored, cold))
      return std::unexpected(row_keys::damaged("a stored value does not match its digest"));
    read.values.push_back(stored->version->value);
  }
  return read;
}

}  // namespace

ValueReader::ValueReader(const Backend& backend, std::function<void(node::ValuesRead)> done,
                         std::function<void(Failure)> failed)
    : backend_(backend), done_(std::move(done)), failed_(std::move(failed)) {}

void ValueReader::read(node::ReadValues wanted) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(wanted));
  }
  changed_.notify_one();
  if (threads_.size() == kValueThreadsMax) return;
  try {
    threads_.emplace_back([this](const std::stop_token& stop) { run(stop); });
  } catch (const std::system_error& error) {
    if (threads_.empty())
      failed_({kExitTryLater, fmt::format("cannot start a thread to read values: {}", error.what())});
  }
}

void ValueReader::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::unique_lock lock(mutex_);
    if (!changed_.wait(lock, stop, [&] { return !waiting_.empty(); })) return;
    const node::ReadValues wanted = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    if (auto read = load_values(backend_, wanted))
      done_(*std::move(read));
    else
      failed_(std::move(read.error()));
  }
}

}  // namespace pawl::real
