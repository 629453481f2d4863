#pragma once
// Reads all that a start needs of the disk again and again, at a bounded rate, on a thread of its own: damage
// is found while this node still has in memory what was damaged, and not by the start that needs it.

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "real/base/log.h"
#include "real/disk/row_store.h"

namespace pawl::real {

class Scrubber {
 public:
  struct Found {
    /// A file whose bytes are wrong; empty: there is none. One that does not answer may do so tomorrow.
    std::string what;
    /// Some file of the rows is wrong, or does not answer.
    bool is_in_rows = false;
  };
  /// Hears after each pass, on the scrubber's thread.
  using Tell = std::function<void(Found)>;
  /// A small file that the node can write anew from its memory. Both are called on the scrubber's thread.
  struct Text {
    std::string path;
    std::function<bool(const std::string&)> is_sound;
    std::function<void()> write_anew;
  };
  /// A pass begins `every` so often; zero: never. `rows` must live longer.
  Scrubber(std::string log_folder, const RowStore& rows, std::vector<Text> texts, const Log& log,
           std::chrono::seconds every, Tell tell);
  ~Scrubber();
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

 private:
  class File;
  struct FreeMemory {
    void operator()(char* memory) const;
  };

  struct Damage {
    std::string where;
    bool was_read = true;
  };

  void run();
  Found sum_up();
  void look_at_log();
  void look_at_rows();
  void look_at_texts();
  /// None: the file is sound.
  std::optional<Damage> damage_in(const std::string& path, std::uint64_t segment);
  std::optional<Damage> damage_in(const Backend::Table& table);
  std::optional<Damage> damage_in_database();
  /// Says that a file is damaged, with what to do, or that it no longer is.
  void note(const std::string& path, const std::optional<Damage>& damage, std::string_view advice);
  /// False if it is to stop.
  bool rest(std::chrono::microseconds time);

  std::string log_folder_;
  const RowStore& rows_;
  std::vector<Text> texts_;
  Log log_;
  std::chrono::seconds every_;
  Tell tell_;
  std::unique_ptr<char, FreeMemory> buffer_;
  /// The files that were said to be damaged, and where.
  std::map<std::string, Damage> damaged_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace pawl::real
