// A list in scratch memory: trivially copyable, grows by copying, is never freed by itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>
#include <type_traits>
#include <utility>

#include "base/memory/scratch.h"

namespace alloy::otlp {

template <class T>
class List {
 public:
  constexpr List() = default;

  bool empty() const { return size_ == 0; }
  uint32_t size() const { return size_; }
  T* begin() { return data_; }
  T* end() { return data_ + size_; }
  const T* begin() const { return data_; }
  const T* end() const { return data_ + size_; }
  T& operator[](size_t index) { return data_[index]; }
  const T& operator[](size_t index) const { return data_[index]; }
  T& back() { return data_[size_ - 1]; }
  const T& back() const { return data_[size_ - 1]; }
  std::span<const T> span() const { return {data_, size_}; }

  // Inlined, so that the value is constructed in place.
  [[gnu::always_inline]] T& push_back(Scratch& scratch, const T& value) {
    static_assert(std::is_trivially_destructible_v<T> && std::is_trivially_copyable_v<T>);
    if (size_ == capacity_) [[unlikely]]
      grow(scratch);
    return *new (data_ + size_++) T(value);
  }
  void reserve(Scratch& scratch, uint32_t capacity) {
    if (capacity <= capacity_) return;
    auto* grown = reinterpret_cast<T*>(scratch.allocate(capacity * sizeof(T), alignof(T)));
    if (size_ > 0) std::memcpy(static_cast<void*>(grown), data_, size_ * sizeof(T));
    data_ = grown;
    capacity_ = capacity;
  }
  void clear() { size_ = 0; }
  void resize_down(uint32_t size) { size_ = size; }
  // Keeps the order of the remaining elements, and returns how many were removed.
  template <class Predicate>
  uint32_t erase_if(Predicate predicate) {
    T* kept = std::remove_if(begin(), end(), std::move(predicate));
    const auto erased = static_cast<uint32_t>(end() - kept);
    size_ -= erased;
    return erased;
  }
  void erase_at(uint32_t index) {
    std::copy(data_ + index + 1, end(), data_ + index);
    --size_;
  }

 private:
  [[gnu::noinline]] void grow(Scratch& scratch) {
    reserve(scratch, std::max<uint32_t>(4, capacity_ * 2));
  }

  T* data_ = nullptr;
  uint32_t size_ = 0;
  uint32_t capacity_ = 0;
};

}  // namespace alloy::otlp
