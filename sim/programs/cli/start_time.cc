#include "sim/programs/cli/start_time.h"

#include <openssl/pem.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <memory>
#include <set>
#include <string_view>

#include "sim/linux/base/text.h"
#include "sim/world/clock.h"

namespace pawl::sim::external {
namespace {

constexpr std::int64_t kUsualStart = kWallBegin.ns / seconds(1).ns;
/// A clock that runs behind, or jumps back, must still find the certificate valid.
constexpr std::int64_t kMarginSeconds = 86'400;
/// A certificate that begins later than this is one that a test wants to see rejected.
constexpr std::int64_t kLatestStart = kUsualStart + std::int64_t{20} * 365 * 86'400;
constexpr std::int64_t kTimeAfterImage = 3'600;
constexpr std::size_t kScannedSizeMax = 1U << 20U;

std::int64_t unix_seconds(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

/// The start that the certificates in this text need.
std::int64_t start_for(std::string_view text) {
  std::int64_t start = kUsualStart;
  if (!text.contains("-----BEGIN CERTIFICATE-----")) return start;
  const std::unique_ptr<BIO, decltype(&BIO_free)> source(
      BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free);
  while (const std::unique_ptr<X509, decltype(&X509_free)> certificate{
      PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr), X509_free}) {
    const std::int64_t begin = unix_seconds(X509_get0_notBefore(certificate.get()));
    const std::int64_t end = unix_seconds(X509_get0_notAfter(certificate.get()));
    if (begin > kUsualStart - kMarginSeconds && begin < kLatestStart)
      start = std::max(start, begin + std::min(kMarginSeconds, (end - begin) / 2));
  }
  return start;
}

void add_certificate_paths(std::string_view text, std::set<std::string>& paths) {
  for (const std::string_view ending : {".pem", ".crt", ".cer", ".cert"}) {
    for (std::size_t at = 0; (at = text.find(ending, at)) != std::string_view::npos; ++at) {
      const std::size_t begin = text.find_last_of(" \t\r\n\"'=:,(", at) + 1;
      if (text[begin] == '/') paths.emplace(text.substr(begin, at + ending.size() - begin));
    }
  }
}

}  // namespace

std::int64_t default_start_time(const HostSet& cluster, const std::string& commands) {
  std::int64_t start = start_for(commands);
  std::set<std::string> paths;
  add_certificate_paths(commands, paths);
  const std::vector<CopiedFile>* scanned = nullptr;
  for (const HostSetup& host : cluster.hosts) {
    // An image may hold certificates that were made with it.
    if (host.container && host.container->image->created < kLatestStart)
      start = std::max(start, host.container->image->created + kTimeAfterImage);
    // The hosts of a block share their files.
    if (!host.files || std::exchange(scanned, host.files.get()) == host.files.get()) continue;
    for (const CopiedFile& file : *host.files) {
      if (!file.content || file.content->size() > kScannedSizeMax) continue;
      start = std::max(start, start_for(*file.content));
      add_certificate_paths(*file.content, paths);
    }
  }
  for (const std::string& path : paths) {
    std::error_code error;
    // The system's own bundle differs between machines, and holds no certificate of the scenario.
    if (path.starts_with("/etc/ssl/certs/ca-") || !std::filesystem::is_regular_file(path, error) ||
        std::filesystem::file_size(path, error) > kScannedSizeMax)
      continue;
    start = std::max(start, start_for(read_whole_file(path)));
  }
  return start;
}

}  // namespace pawl::sim::external
