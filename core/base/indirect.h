#pragma once
// A value on the heap, like C++26's std::indirect. The owner's header only needs a declaration of the type.

#include <memory>
#include <utility>

namespace pawl {

template <class T>
class Indirect {
 public:
  /// Only this constructor needs the type's definition.
  explicit Indirect(T value)
      : value_(new T(std::move(value)), [](T* it) { delete it; }),
        copy_([](const T& it) { return new T(it); }) {}
  Indirect(const Indirect& other)
      : value_(other.copy_(*other), other.value_.get_deleter()), copy_(other.copy_) {}
  Indirect(Indirect&&) noexcept = default;
  Indirect& operator=(Indirect other) noexcept {
    value_.swap(other.value_);
    return *this;
  }
  ~Indirect() = default;

  T& operator*() { return *value_; }
  const T& operator*() const { return *value_; }
  T* operator->() { return value_.get(); }
  const T* operator->() const { return value_.get(); }

 private:
  std::unique_ptr<T, void (*)(T*)> value_;
  T* (*copy_)(const T&);
};

}  // namespace pawl
