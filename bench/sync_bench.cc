// What one durable write costs, by the way in which it is made: the choice of real/disk/segment_files.cc
// rests on this. All ways take turns, because the disk is shared; read the ratios to a file that is appended
// to and synced.

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <string>
#include <vector>

#include "bench/processor_time.h"

namespace {

constexpr std::size_t kFileBytes = 8U << 20U;
constexpr int kRounds = 40;
constexpr int kWritesPerRound = 50;

struct Way {
  const char* name;
  int flags;
  bool syncs;
  /// Writes into room that was written before, over and over, instead of growing the file.
  bool recycles;
};
constexpr std::array<Way, 6> kWays{{{"grows, fdatasync", 0, true, false},
                                    {"recycled, fdatasync", 0, true, true},
                                    {"recycled, O_DSYNC", O_DSYNC, false, true},
                                    {"recycled, O_DIRECT, fdatasync", O_DIRECT, true, true},
                                    {"recycled, O_DIRECT | O_DSYNC", O_DIRECT | O_DSYNC, false, true},
                                    {"recycled, O_DIRECT, no sync", O_DIRECT, false, true}}};

struct File {
  int descriptor = -1;
  off_t at = 0;
  std::vector<double> wall_us;
  std::vector<double> processor_us;
};

void require(bool holds, const std::string& what) {
  if (holds) return;
  fmt::print(stderr, "cannot {}\n", what);
  std::exit(1);
}

double median(std::vector<double> of) {
  std::nth_element(of.begin(), of.begin() + static_cast<std::ptrdiff_t>(of.size() / 2), of.end());
  return of[of.size() / 2];
}

}  // namespace

int main(int count, char** arguments) {
  require(count == 3, "begin: give a folder and the bytes of one write, a multiple of 512");
  const std::string folder = arguments[1];
  const std::size_t bytes = std::stoul(arguments[2]);
  char* buffer = static_cast<char*>(std::aligned_alloc(4096, kFileBytes));
  std::fill_n(buffer, kFileBytes, 'x');
  std::array<File, kWays.size()> files;
  for (std::size_t i = 0; i < kWays.size(); ++i) {
    const std::string path = fmt::format("{}/sync-bench-{}", folder, i);
    const int flags = O_RDWR | O_CREAT | O_TRUNC;
    const int made = ::open(path.c_str(), flags, 0600);
    if (kWays[i].recycles) require(::write(made, buffer, kFileBytes) == ssize_t{kFileBytes}, "write " + path);
    require(::fsync(made) == 0, "sync " + path);
    ::close(made);
    files[i].descriptor = ::open(path.c_str(), O_RDWR | kWays[i].flags);
    require(files[i].descriptor >= 0, "open " + path);
    ::unlink(path.c_str());
  }
  for (int round = 0; round < kRounds; ++round) {
    for (std::size_t i = 0; i < kWays.size(); ++i) {
      File& file = files[i];
      const auto begin = std::chrono::steady_clock::now();
      const double processor = pawl::bench::processor_milliseconds();
      for (int write = 0; write < kWritesPerRound; ++write) {
        require(::pwrite(file.descriptor, buffer, bytes, file.at) == static_cast<ssize_t>(bytes), "write");
        if (kWays[i].syncs) require(::fdatasync(file.descriptor) == 0, "sync");
        file.at += static_cast<off_t>(bytes);
        if (kWays[i].recycles && static_cast<std::size_t>(file.at) + bytes > kFileBytes) file.at = 0;
      }
      const std::chrono::duration<double, std::micro> wall = std::chrono::steady_clock::now() - begin;
      file.wall_us.push_back(wall.count() / kWritesPerRound);
      file.processor_us.push_back((pawl::bench::processor_milliseconds() - processor) * 1e3 /
                                  kWritesPerRound);
    }
  }
  for (std::size_t i = 0; i < kWays.size(); ++i) {
    std::vector<double> ratios;
    for (std::size_t round = 0; round < kRounds; ++round)
      ratios.push_back(files[i].wall_us[round] / files[0].wall_us[round]);
    fmt::print("{:32} {:7.1f} us, processor {:6.1f} us, {:.2f} of the first\n", kWays[i].name,
               median(files[i].wall_us), median(files[i].processor_us), median(ratios));
  }
}
