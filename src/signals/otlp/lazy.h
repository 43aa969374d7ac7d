// A message inside telemetry that is decoded when it is read, and encoded again only if it was
// changed. Otherwise, its original bytes are copied.
//
//   for (const Lazy<Span>& span : scope.items)                 // Nothing is decoded yet.
//     if (span.read().name == "GET /health")                   // Decodes this span.
//       span.edit().attributes.set(scratch, "noise", AnyValue::boolean(true));
//
// It is a handle like a pointer: a const handle also leads to a message that can be edited. To
// change an inner message, you don't have to call edit() on the outer ones.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/memory/scratch.h"

namespace alloy::otlp {

class ByteWriter;

// Encodes and decodes a message type of messages.h; the functions are defined in message_codec.cc.
template <class T>
struct Codec {
  static void decode(std::string_view encoded, Scratch& scratch, T& message);
  // Appends the message, or stops soon after `out` has become longer than `bytes_max`.
  static void encode(const T& message, std::string& out, size_t bytes_max = SIZE_MAX);
  static void encode(const T& message, ByteWriter& out);
  // Tells whether a message inside it was changed.
  static bool has_changes(const T& message);
};

template <class T>
class Lazy {
 public:
  // This constructor only serves lists that grow. Its result must not be read or edited.
  Lazy() = default;
  // Represents an absent field: it reads as an empty message, and edit() creates it.
  explicit Lazy(Scratch& scratch) : scratch_(&scratch) {}
  Lazy(std::string_view encoded, Scratch& scratch)
      : encoded_(encoded.data()),
        encoded_size_(static_cast<uint32_t>(encoded.size())),
        scratch_(&scratch) {}
  // A new message with nothing in it.
  static Lazy create(Scratch& scratch) {
    Lazy made(scratch);
    made.edit();
    return made;
  }

  bool exists() const { return encoded_ != nullptr || is_changed_; }
  const T& read() const {
    if (message_ == nullptr) decode_now();
    return *message_;
  }
  T& edit() const {
    if (message_ == nullptr) decode_now();
    is_changed_ = true;
    return *message_;
  }
  bool is_changed() const {
    return is_changed_ || (message_ != nullptr && Codec<T>::has_changes(*message_));
  }
  // If `out` is longer than `bytes_max` afterwards, the message may be incomplete.
  void append_to(std::string& out, size_t bytes_max = SIZE_MAX) const {
    if (is_changed()) {
      Codec<T>::encode(*message_, out, bytes_max);
    } else {
      out.append(encoded());
    }
  }
  // Returns the bytes as they arrived; they are outdated once the value has changed.
  std::string_view encoded() const { return {encoded_, encoded_size_}; }
  // Returns a copy that can be edited without changing the original.
  Lazy copy() const {
    if (!is_changed()) return encoded_ ? Lazy(encoded(), *scratch_) : Lazy(*scratch_);
    std::string bytes;
    append_to(bytes);
    return Lazy(scratch_->keep(std::string_view(bytes)), *scratch_);
  }

 private:
  void decode_now() const {
    message_ = new (scratch_->allocate(sizeof(T), alignof(T))) T();
    Codec<T>::decode(encoded(), *scratch_, *message_);
  }

  const char* encoded_ = nullptr;
  uint32_t encoded_size_ = 0;
  mutable bool is_changed_ = false;
  mutable T* message_ = nullptr;
  Scratch* scratch_ = nullptr;
};

}  // namespace alloy::otlp
