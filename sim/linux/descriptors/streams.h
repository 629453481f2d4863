#pragma once
// The program's standard input, output and error. Writes are copied out of its memory, so they never block.

#include <sys/uio.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/descriptors/transfer_call.h"

namespace pawl::sim::external {

class Streams final : public IoWaiter {
 public:
  explicit Streams(const ProcessSetup& setup) : is_ignored_report_(setup.is_ignored_report) {}

  StandardStreams program_ends() const {
    return {input_.read_end.get(), output_.write_end.get(), error_.write_end.get()};
  }
  /// `name` is as /proc shows it. Kind::Other if it is none of the streams.
  OpenFile::Kind kind_of(std::string_view name) const;

  void write_input(std::string_view bytes) { unsent_input_ += bytes; }
  void end_input() { is_input_ending_ = true; }
  /// Passes on as much input as the pipe takes, and then its end. False if that is nothing.
  bool send_input();
  /// The end of the input counts.
  bool has_input() const;
  /// The thread is at a read of the input. False if the kernel can make that without waiting.
  bool must_wait(const Thread& thread);
  void try_call(Thread& thread) override;
  bool has_read_input() const { return has_read_input_; }

  /// The thread is at a write to Kind::Output, Kind::Error or Kind::Report.
  void capture(Thread& thread, const OpenFile& file);
  bool has_written_output() const { return has_written_output_; }
  /// Counts all captured writes.
  std::uint64_t write_count() const { return write_count_; }
  bool is_endless() const { return captured_.is_endless; }
  /// What was captured since the last call.
  ProcessOutput take_output();

 private:
  struct Pipe {
    Pipe();
    FileDescriptor read_end;
    FileDescriptor write_end;
    /// As /proc shows it.
    std::string name;
  };

  void append(Thread& thread, std::string& output);

  bool (*is_ignored_report_)(std::string_view bytes);
  /// Nothing passes through the last two.
  Pipe input_;
  Pipe output_;
  Pipe error_;
  std::string unsent_input_;
  ProcessOutput captured_;
  std::uint64_t write_count_ = 0;
  std::uint64_t write_count_taken_ = 0;
  bool is_input_ending_ = false;
  bool has_read_input_ = false;
  bool has_written_output_ = false;
};

}  // namespace pawl::sim::external
