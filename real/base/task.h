#pragma once
// Coroutines for the protocol adapters. Those of one loop all run on its thread.
//
// GCC 12 destroys a brace-initialized temporary inside a co_await expression twice, so name such arguments.

#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace pawl::real {

/// Starts when it is awaited.
template <class Value>
class [[nodiscard]] Task {
 public:
  struct promise_type;
  using Handle = std::coroutine_handle<promise_type>;

  struct ResumeCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle handle) noexcept { return handle.promise().caller; }
  };

  struct promise_type {
    promise_type() = default;
    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() { return {}; }
    ResumeCaller final_suspend() noexcept { return {}; }
    void return_value(Value result) { value.emplace(std::move(result)); }
    void unhandled_exception() { std::terminate(); }

    std::coroutine_handle<> caller;
    std::optional<Value> value;
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return false; }
  Handle await_suspend(std::coroutine_handle<> caller) {
    handle_.promise().caller = caller;
    return handle_;
  }
  Value await_resume() { return *std::move(handle_.promise().value); }

 private:
  explicit Task(Handle handle) : handle_(handle) {}

  Handle handle_;
};

/// A coroutine that starts at once and frees itself.
struct Detached {
  struct promise_type {
    Detached get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

class Loop {
 public:
  virtual ~Loop() = default;
  /// Thread-safe. Never runs `work` before it returns to the loop.
  virtual void post(std::function<void()> work) = 0;
  virtual void post_after(Duration delay, std::function<void()> work) = 0;
  virtual bool is_current_thread() = 0;
  virtual Instant monotonic() const = 0;
  virtual WallTime wall() const = 0;
};

class Sleep : public std::suspend_always {
 public:
  Sleep(Loop& loop, Duration delay) : loop_(loop), delay_(delay) {}
  void await_suspend(std::coroutine_handle<> handle) { loop_.post_after(delay_, handle); }

 private:
  Loop& loop_;
  Duration delay_;
};

/// Awaits one call of callback(), from any thread. Do not suspend between callback() and `co_await get()`.
template <class Value>
class Completion {
 public:
  explicit Completion(Loop& loop) : loop_(loop) {}

  auto callback() {
    return [this](Value value) {
      value_.emplace(std::move(value));
      loop_.post([this] { waiter_.resume(); });
    };
  }
  auto get() { return Awaiter{{}, *this}; }

 private:
  struct Awaiter : std::suspend_always {
    Completion& completion;
    void await_suspend(std::coroutine_handle<> handle) { completion.waiter_ = handle; }
    Value await_resume() { return *std::move(completion.value_); }
  };

  Loop& loop_;
  std::optional<Value> value_;
  std::coroutine_handle<> waiter_;
};

/// A condition variable.
class Signal {
 public:
  explicit Signal(Loop& loop) : loop_(loop) {}

  auto wait() { return Awaiter{{}, *this}; }
  void notify() {
    for (const std::coroutine_handle<> waiter : waiters_) loop_.post(waiter);
    waiters_.clear();
  }

 private:
  struct Awaiter : std::suspend_always {
    Signal& signal;
    void await_suspend(std::coroutine_handle<> handle) { signal.waiters_.push_back(handle); }
  };

  Loop& loop_;
  std::vector<std::coroutine_handle<>> waiters_;
};

}  // namespace pawl::real
