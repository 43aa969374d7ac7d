#include "components/loki/source/gelf/message.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "components/shared/incoming/request_weight.h"
#include "net/http/content_decoder.h"
#include "text/json/json_parser.h"
#include "text/number_text.h"

namespace alloy::loki::source_gelf {
namespace {

constexpr std::string_view gzip_magic = "\x1f\x8b";
constexpr std::string_view chunk_magic = "\x1e\x0f";
constexpr size_t id_bytes = 8;
constexpr size_t chunk_head_bytes = chunk_magic.size() + id_bytes + 2;
constexpr size_t chunks_max = 128;
constexpr size_t zlib_head_bytes = 2;
constexpr size_t zlib_tail_bytes = 4;
constexpr size_t message_bytes_max = 16 << 20;
// These limit how long incomplete messages wait for their chunks, and how many can wait.
constexpr Duration assembly_time_max = 5s;
constexpr size_t messages_max = 1000;
constexpr size_t waiting_bytes_max = 32 << 20;
// A message is one record. It is refused if parsing it would take more memory than this.
constexpr uint64_t parsed_bytes_max = 16 << 20;

// RFC 1950: compression method 8, and a checksum over the first two bytes.
bool is_zlib(std::string_view payload) {
  if (payload.size() < zlib_head_bytes + zlib_tail_bytes) return false;
  const auto first = static_cast<unsigned char>(payload[0]);
  const auto second = static_cast<unsigned char>(payload[1]);
  return (first & 0x0f) == 8 && (first * 256 + second) % 31 == 0;
}

void append_field(std::string& out, std::string_view name, std::string_view text) {
  append_json_text(name, out);
  out += ':';
  append_json_text(text, out);
}

// Removes the fraction. Numbers that aren't a level become an unknown level.
int32_t to_level(double level) {
  const bool is_sane = std::abs(level) < std::numeric_limits<int32_t>::max();
  return is_sane ? static_cast<int32_t>(level) : std::numeric_limits<int32_t>::min();
}

}  // namespace

Result<std::optional<Message>> parse_message(std::string_view json) {
  TRY(const uint64_t weight, incoming::weigh_text(json));
  if (weight > parsed_bytes_max) return fail("the message has too many values", ErrorKind::invalid);
  Scratch scratch(4096);
  const auto root = parse_first_json(json, scratch);
  if (!root) return fail("cannot parse JSON", ErrorKind::invalid);
  if (root->is_null()) return std::nullopt;
  if (!root->is_object()) return fail("not a JSON object", ErrorKind::invalid);
  Message message;
  const std::pair<std::string_view, std::string*> texts[] = {
      {"version", &message.version},
      {"host", &message.host},
      {"short_message", &message.short_message},
      {"full_message", &message.full_message},
      {"facility", &message.facility}};
  for (const auto& [name, value] : root->as_object()) {
    bool is_fine = true;
    if (name.starts_with('_')) {
      message.extra[std::string(name)] = to_json(value);
    } else if (name == "timestamp" || name == "level") {
      is_fine = value.is_number();
      if (is_fine && name == "timestamp") message.timestamp = value.as_number();
      if (is_fine && name == "level") message.level = to_level(value.as_number());
    } else if (const auto* text = std::ranges::find(texts, name, [](auto& t) { return t.first; });
               text != std::end(texts)) {
      is_fine = value.is_text();
      if (is_fine) *text->second = value.as_text();
    }
    if (!is_fine) return fail(fmt::format("invalid type for field {}", name), ErrorKind::invalid);
  }
  return message;
}

std::string to_json(const Message& message) {
  std::string out = "{";
  append_field(out, "version", message.version);
  out += ',';
  append_field(out, "host", message.host);
  out += ',';
  append_field(out, "short_message", message.short_message);
  if (!message.full_message.empty()) {
    out += ',';
    append_field(out, "full_message", message.full_message);
  }
  out += R"(,"timestamp":)";
  append_json_number(message.timestamp, out);
  if (message.level != 0) out += R"(,"level":)" + std::to_string(message.level);
  if (!message.facility.empty()) {
    out += ',';
    append_field(out, "facility", message.facility);
  }
  for (const auto& [name, value] : message.extra) {
    out += ',';
    append_json_text(name, out);
    out += ':';
    out += value;
  }
  out += '}';
  return out;
}

Result<std::string> unpack(std::string_view payload) {
  std::unique_ptr<net::ContentDecoder> decoder;
  if (payload.starts_with(gzip_magic)) {
    decoder = net::make_gzip_decoder();
  } else if (is_zlib(payload)) {
    decoder = net::make_deflate_decoder();
    payload = payload.substr(zlib_head_bytes);
  } else {
    return std::string(payload);
  }
  std::string unpacked;
  net::BodySink sink(unpacked, bytes_of_share({.parts = 16, .bytes_max = message_bytes_max}));
  TRY(decoder->decode(payload, sink));
  TRY(decoder->finish());
  return unpacked;
}

Result<std::optional<std::string>> Assembler::add(std::string_view datagram) {
  if (!datagram.starts_with(chunk_magic)) return std::string(datagram);
  if (datagram.size() <= chunk_head_bytes) return fail("a chunk is too short", ErrorKind::invalid);
  const std::string_view id = datagram.substr(chunk_magic.size(), id_bytes);
  const auto number = static_cast<unsigned char>(datagram[chunk_head_bytes - 2]);
  const auto count = static_cast<unsigned char>(datagram[chunk_head_bytes - 1]);
  if (count == 0 || count > chunks_max || number >= count)
    return fail("a chunk has an impossible number", ErrorKind::invalid);
  forget_old();
  auto found = messages_.find(id);
  if (found == messages_.end()) {
    found = messages_.emplace(id, Parts{.missing = count, .begun = clock_.steady()}).first;
    found->second.parts.resize(count);
  }
  Parts& parts = found->second;
  if (parts.parts.size() != count)
    return fail("chunks of a message disagree about their count", ErrorKind::invalid);
  std::string& part = parts.parts[number];
  if (!part.empty()) return std::nullopt;
  part = datagram.substr(chunk_head_bytes);
  parts.bytes += part.size();
  bytes_ += part.size();
  if (--parts.missing > 0) return std::nullopt;
  std::string whole;
  for (const std::string& piece : parts.parts) whole += piece;
  forget(found);
  return whole;
}

void Assembler::forget_old() {
  const SteadyTime now = clock_.steady();
  const size_t before = messages_.size();
  for (auto each = messages_.begin(); each != messages_.end();)
    each = now - each->second.begun > assembly_time_max ? forget(each) : std::next(each);
  while (messages_.size() >= messages_max || bytes_ > waiting_bytes_max) {
    forget(std::ranges::min_element(messages_, {},
                                    [](const auto& entry) { return entry.second.begun; }));
  }
  lost_ += before - messages_.size();
}

Assembler::Messages::iterator Assembler::forget(Messages::iterator message) {
  bytes_ -= message->second.bytes;
  return messages_.erase(message);
}

size_t Assembler::take_lost() { return std::exchange(lost_, 0); }

}  // namespace alloy::loki::source_gelf
