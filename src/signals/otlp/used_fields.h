// Says which fields of spans or log records somebody reads or changes. Everything else in them
// needn't be decoded (partial_message.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "signals/otlp/any_value.h"

namespace alloy::otlp {

// Finds the number of the field that a member of a message stands for.
struct FieldNumberSearch {
  const void* member;
  uint32_t found = 0;

  void compare(uint32_t number, const void* other) {
    if (other == member) found = number;
  }
  void text(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void id(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void fixed64(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void fixed32(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void number(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void value(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void attributes(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void message(uint32_t number, const char*, const auto& field) { compare(number, &field); }
  void messages(uint32_t number, const char*, const auto& field) { compare(number, &field); }
};

template <class T, class Member>
uint32_t field_number(Member T::* member) {
  const T message{};
  FieldNumberSearch search{&(message.*member)};
  T::visit(message, search);
  return search.found;
}

// A set of the OTLP fields that are in use. It starts empty.
class UsedFields {
 public:
  // Marks a field as used, for example add(&Span::name).
  template <class T, class Member>
  void add(Member T::* member) {
    numbers_ |= uint32_t{1} << field_number(member);
    has_all_attributes_ |= std::is_same_v<Member, Attributes>;
  }
  // Marks only the attribute with this key as used.
  template <class T>
  void add_attribute(Attributes T::* member, std::string_view key) {
    numbers_ |= uint32_t{1} << field_number(member);
    if (std::ranges::find(keys_, key) == keys_.end()) keys_.emplace_back(key);
    key_sizes_ |= size_bit(key);
  }

  // Returns a bit mask of the used fields, indexed by field number.
  uint32_t numbers() const { return numbers_; }
  // Tells whether the attribute with this key is used. Most other keys are ruled out by length.
  bool has_attribute(std::string_view key) const {
    if (has_all_attributes_) return true;
    return (key_sizes_ & size_bit(key)) != 0 && std::ranges::find(keys_, key) != keys_.end();
  }

 private:
  static uint64_t size_bit(std::string_view key) { return uint64_t{1} << key.size() % 64; }

  uint32_t numbers_ = 0;
  bool has_all_attributes_ = false;
  std::vector<std::string> keys_;
  uint64_t key_sizes_ = 0;  // A bit mask of the lengths of `keys_`.
};

}  // namespace alloy::otlp
