#include "services/cost/tally.h"

#include <xxhash.h>

namespace alloy::cost {

void Tally::begin(Signal signal, std::string_view family, std::string_view tenant) {
  signal_ = signal;
  push({family_label, family});
  push({destination_label, destination_.name});
  push({tenant_label, tenant.empty() ? destination_.tenant : tenant});
}

// A label named like one of our own still sets its series apart, but can't pose as ours.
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

bool Tally::count_known(std::string_view encoded_labels, const Sent& sent) {
  item_cursor_.fingerprint = XXH3_64bits(encoded_labels.data(), encoded_labels.size()) + hash_;
  if (!meter_.items(signal_).add_guessed(item_cursor_, sent, now_)) return false;
  note(item_cursor_, sent);
  return true;
}

void Tally::write_note(const Table::Cursor& cursor, const Sent& sent) {
  const size_t labels = cursor.is_new ? labels_.size() : 0;
  protobuf::append_varint(journal_, 2 * labels + (&cursor == &attribute_cursor_ ? 1 : 0));
  protobuf::append_varint(journal_, cursor.hash);
  protobuf::append_varint(journal_, sent.items);
  protobuf::append_double(journal_, sent.bytes);
  for (const Label& label : std::span(labels_).first(labels)) {
    for (const std::string_view text : {label.name, label.value}) {
      protobuf::append_varint(journal_, text.size());
      journal_ += text;
    }
  }
}

void Tally::count_attribute(std::string_view key, size_t bytes) {
  const Level level(*this);
  push({attribute_label, key});
  const Sent sent{.bytes = static_cast<double>(bytes)};
  meter_.attributes(signal_).add(labels_, hash_, sent, now_, attribute_cursor_);
  note(attribute_cursor_, sent);
}

// The protobuf reader is inlined here, since a call per field would cost more than reading it.
[[gnu::flatten]] std::string_view bytes_at(std::string_view message, uint32_t field) {
  for (ProtobufReader in(message); in.next();)
    if (in.field() == field) return in.bytes();
  return {};
}

[[gnu::flatten]] uint64_t number_at(std::string_view message, uint32_t field) {
  for (ProtobufReader in(message); in.next();)
    if (in.field() == field) return in.number();
  return 0;
}

[[gnu::flatten]] Label label_in(std::string_view message) {
  Label label;
  for (ProtobufReader in(message); in.next();) {
    if (in.field() == 1) label.name = in.bytes();
    if (in.field() == 2) label.value = in.bytes();
  }
  return label;
}

}  // namespace alloy::cost
