// A context is a message of headers (field 1) and attributes (field 2). Each of them is a message
// of a name (field 1) and its values (field 2). In front of them may stand a message of withheld
// destinations (field 4, also inside), which earlier releases pass over.
#include "signals/otlp/client_keys.h"

#include <algorithm>
#include <cctype>
#include <span>

#include "base/protobuf.h"

namespace alloy::otlp {
namespace {

constexpr uint32_t client_header_field = 1;
constexpr uint32_t client_attribute_field = 2;
constexpr uint32_t withheld_field = 4;

void append_client_entry(std::string& out, uint32_t field, std::string_view name,
                         std::span<const std::string> values) {
  std::string entry;
  protobuf::append_bytes_field(entry, 1, name);
  for (const std::string& value : values) protobuf::append_bytes_field(entry, 2, value);
  protobuf::append_bytes_field(out, field, entry);
}

}  // namespace

void ClientKeys::add_header(std::string_view name) {
  std::string lowered(name);
  for (char& c : lowered) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (!lowered.empty()) headers.insert(std::move(lowered));
}

void ClientKeys::add(const ClientKeys& more) {
  headers.insert(more.headers.begin(), more.headers.end());
  attributes.insert(more.attributes.begin(), more.attributes.end());
}

std::string encode_client(const ClientContext* client, const ClientKeys& keys) {
  std::string encoded;
  if (client == nullptr) return encoded;
  for (const std::string& name : keys.headers) {
    if (const auto* values = client->find(name))
      append_client_entry(encoded, client_header_field, name, *values);
  }
  for (const std::string& name : keys.attributes) {
    const auto found = std::ranges::find_if(client->authenticated,
                                            [&](const auto& each) { return each.first == name; });
    if (found != client->authenticated.end())
      append_client_entry(encoded, client_attribute_field, name, {&found->second, 1});
  }
  return encoded;
}

std::string with_withheld(std::string encoded, const ClientContext* client) {
  if (client == nullptr || client->withheld_from.empty()) return encoded;
  std::string numbers;
  for (const uint64_t number : client->withheld_from)
    protobuf::append_varint_field(numbers, withheld_field, number);
  std::string front;
  protobuf::append_bytes_field(front, withheld_field, numbers);
  return front + encoded;
}

std::string_view without_withheld(std::string_view encoded) {
  ProtobufReader entries(encoded);
  if (!entries.next() || entries.field() != withheld_field) return encoded;
  return encoded.substr(entries.whole_field().size());
}

std::shared_ptr<const ClientContext> decode_client(std::string_view encoded) {
  if (encoded.empty()) return nullptr;
  auto client = std::make_shared<ClientContext>();
  for (ProtobufReader entries(encoded); entries.next();) {
    std::string name;
    std::vector<std::string> values;
    for (ProtobufReader entry(entries.bytes()); entry.next();) {
      if (entry.field() == 1) name = entry.bytes();
      if (entry.field() == 2) values.emplace_back(entry.bytes());
      if (entry.field() == withheld_field) client->withheld_from.push_back(entry.number());
    }
    if (entries.field() == client_header_field) {
      client->metadata.emplace_back(std::move(name), std::move(values));
    } else if (!values.empty()) {
      client->authenticated.emplace_back(std::move(name), std::move(values.front()));
    }
  }
  return client;
}

}  // namespace alloy::otlp
