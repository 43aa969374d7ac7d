#include "services/cost/tally.h"

namespace alloy::cost {

void Tally::begin(Signal signal, std::string_view family, std::string_view tenant) {
  signal_ = signal;
  push({family_label, family});
  push({destination_label, destination_.name});
  push({tenant_label, tenant.empty() ? destination_.tenant : tenant});
}

// Data that has one of our own labels still makes a series of its own, but can't pose as another.
void Tally::Level::add(const Label& label) {
  if (is_about_sending(label.name) || label.name == attribute_label) {
    tally_.hash_ += ~hash_of(label);
  } else {
    tally_.push(label);
  }
}

void Tally::push(const Label& label) {
  if (label.value.empty()) return;
  labels_.push_back(label);
  hash_ += hash_of(label);
}

void Tally::count_attribute(std::string_view key, size_t bytes) {
  const Level level(*this);
  push({attribute_label, key});
  meter_.attributes(signal_).add(labels_, hash_, {.bytes = static_cast<double>(bytes)}, now_);
}

std::string_view bytes_at(std::string_view message, uint32_t field) {
  for (ProtobufReader in(message); in.next();)
    if (in.field() == field) return in.bytes();
  return {};
}

uint64_t number_at(std::string_view message, uint32_t field) {
  for (ProtobufReader in(message); in.next();)
    if (in.field() == field) return in.number();
  return 0;
}

Label label_in(std::string_view message) {
  Label label;
  for (ProtobufReader in(message); in.next();) {
    if (in.field() == 1) label.name = in.bytes();
    if (in.field() == 2) label.value = in.bytes();
  }
  return label;
}

}  // namespace alloy::cost
