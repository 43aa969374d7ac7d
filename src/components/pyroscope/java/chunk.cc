#include "components/pyroscope/java/chunk.h"

#include <algorithm>

#include "text/number_text.h"

namespace alloy::pyroscope::java {
namespace {

constexpr std::string_view magic("FLR\0", 4);
constexpr size_t header_bytes = 68;
constexpr uint64_t metadata_event = 0;
constexpr uint64_t checkpoint_event = 1;
constexpr int depth_max = 16;
constexpr size_t name_bytes_max = 256;  // Limited, as all types and fields may share one long name.

enum class TextEncoding : uint8_t { null, empty, pooled, utf8, characters, latin1 };

void append_character(std::string& out, uint64_t character) {
  if (character < 0x80) {
    out += static_cast<char>(character);
  } else if (character < 0x800) {
    out += static_cast<char>(0xc0 | character >> 6);
    out += static_cast<char>(0x80 | (character & 0x3f));
  } else {
    out += static_cast<char>(0xe0 | (character >> 12 & 0x0f));
    out += static_cast<char>(0x80 | (character >> 6 & 0x3f));
    out += static_cast<char>(0x80 | (character & 0x3f));
  }
}

RecordedValue read_text(ByteReader& reader) {
  RecordedValue value;
  switch (static_cast<TextEncoding>(reader.big_endian(1))) {
    case TextEncoding::pooled:
      value.number = static_cast<int64_t>(reader.varint());
      break;
    case TextEncoding::utf8:
      value.text = reader.take(reader.varint());
      break;
    case TextEncoding::characters:
      for (uint64_t left = reader.varint(); left > 0 && !reader.is_broken(); --left)
        append_character(value.text, reader.varint());
      break;
    case TextEncoding::latin1:
      for (const char c : reader.take(reader.varint()))
        append_character(value.text, static_cast<unsigned char>(c));
      break;
    default:
      break;
  }
  return value;
}

bool take_room(ByteReader& reader, size_t& room, size_t wanted) {
  room -= std::min(room, wanted);
  if (room == 0) reader.take(UINT64_MAX);
  return !reader.is_broken();
}

}  // namespace

std::string_view ByteReader::take(uint64_t size) {
  if (size > left()) {
    is_broken_ = true;
    position_ = bytes_.size();
    return {};
  }
  const std::string_view taken = bytes_.substr(position_, size);
  position_ += size;
  return taken;
}

uint64_t ByteReader::big_endian(size_t size) {
  uint64_t value = 0;
  for (const char c : take(size)) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

uint64_t ByteReader::varint() {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 56; shift += 7) {
    const uint64_t byte = big_endian(1);
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  return value | big_endian(1) << 56;
}

// The types stand in a tree of elements, as XML would have them.
struct Chunk::Element {
  std::string_view name;
  std::map<std::string_view, std::string_view> attributes;
  std::vector<Element> children;

  static Element read(ByteReader& reader, const std::vector<std::string>& texts, int depth) {
    const auto text = [&]() -> std::string_view {
      const uint64_t index = reader.varint();
      return index < texts.size() ? std::string_view(texts[index]) : std::string_view();
    };
    Element element{.name = text()};
    for (uint64_t left = reader.varint(); left > 0 && !reader.is_broken(); --left) {
      const std::string_view key = text();
      element.attributes[key] = text();
    }
    for (uint64_t left = reader.varint(); left > 0 && !reader.is_broken(); --left) {
      if (depth == 0) {
        reader.take(UINT64_MAX);  // Forces a read error: no valid file nests this deeply.
        break;
      }
      element.children.push_back(read(reader, texts, depth - 1));
    }
    return element;
  }
  uint64_t number(std::string_view key) const {
    const auto found = attributes.find(key);
    return found == attributes.end()
               ? 0
               : static_cast<uint64_t>(parse_integer(found->second).value_or(0));
  }
};

Result<Chunk> Chunk::read(std::string_view bytes) {
  const auto damaged = [] { return fail("the flight recording is damaged", ErrorKind::invalid); };
  ByteReader header(bytes, 0);
  if (header.take(magic.size()) != magic) return fail("no flight recording", ErrorKind::invalid);
  header.take(4);  // Skips the format's version.
  const uint64_t size = header.big_endian(8);
  const uint64_t pools = header.big_endian(8);
  const uint64_t metadata = header.big_endian(8);
  header.take(24);  // Skips the start time, the duration and the start in ticks.
  Chunk chunk;
  chunk.ticks_per_second_ = std::max<int64_t>(static_cast<int64_t>(header.big_endian(8)), 1);
  if (size < header_bytes || size > bytes.size()) return damaged();
  chunk.bytes_ = bytes.substr(0, size);
  chunk.metadata_position_ = metadata;
  if (!chunk.read_types(metadata) || !chunk.read_pools(pools)) return damaged();
  return chunk;
}

bool Chunk::read_types(size_t position) {
  ByteReader reader(bytes_, position);
  reader.varint();  // Skips the event's size.
  if (reader.varint() != metadata_event) return false;
  for (int i = 0; i < 3; ++i) reader.varint();  // Skips time, duration and id.
  std::vector<std::string> texts;
  for (uint64_t left = reader.varint(); left > 0 && !reader.is_broken(); --left)
    texts.push_back(read_text(reader).text);
  const Element root = Element::read(reader, texts, depth_max);
  if (reader.is_broken()) return false;
  for (const Element& metadata : root.children) {
    if (metadata.name != "metadata") continue;
    for (const Element& type : metadata.children)
      if (type.name == "class") add_type(type);
  }
  return !types_.empty();
}

void Chunk::add_type(const Element& element) {
  Type type;
  if (const auto name = element.attributes.find("name"); name != element.attributes.end())
    type.name = name->second.substr(0, name_bytes_max);
  for (const Element& child : element.children) {
    if (child.name != "field") continue;
    const auto name = child.attributes.find("name");
    type.fields.push_back({.name = name == child.attributes.end()
                                       ? ""
                                       : std::string(name->second.substr(0, name_bytes_max)),
                           .type = child.number("class"),
                           .is_pooled = child.attributes.contains("constantPool"),
                           .is_array = child.number("dimension") > 0});
  }
  types_.insert_or_assign(element.number("id"), std::move(type));
}

// Checkpoints lead to the one before them, by a distance that is negative.
bool Chunk::read_pools(size_t position) {
  size_t left_room = room();
  for (size_t checkpoints = 0; checkpoints <= bytes_.size() / header_bytes; ++checkpoints) {
    ByteReader reader(bytes_, position);
    reader.varint();
    if (reader.varint() != checkpoint_event) return false;
    reader.varint();
    reader.varint();
    const auto distance = static_cast<int64_t>(reader.varint());
    reader.take(1);
    for (uint64_t left = reader.varint(); left > 0; --left)
      if (!read_pool(reader, left_room)) return false;
    if (distance == 0) return true;
    position = static_cast<size_t>(static_cast<int64_t>(position) + distance);
    if (position >= bytes_.size()) return false;
  }
  return false;
}

bool Chunk::read_pool(ByteReader& reader, size_t& room) {
  if (!take_room(reader, room, 1)) return false;
  const uint64_t type = reader.varint();
  auto& pool = pools_[type];
  for (uint64_t left = reader.varint(); left > 0 && !reader.is_broken(); --left) {
    const auto key = static_cast<int64_t>(reader.varint());
    pool.insert_or_assign(key, read_value(reader, type, depth_max, room));
  }
  return !reader.is_broken();
}

RecordedValue Chunk::read_value(ByteReader& reader, uint64_t id, int depth, size_t& room) const {
  const Type* known = type(id);
  if (known == nullptr || depth == 0) {
    reader.take(UINT64_MAX);
    return {};
  }
  if (!take_room(reader, room, 1)) return {};
  const std::string& name = known->name;
  if (name == "java.lang.String") {
    RecordedValue text = read_text(reader);
    take_room(reader, room, text.text.size());
    return text;
  }
  if (name == "boolean" || name == "byte")
    return {.number = static_cast<int64_t>(reader.big_endian(1))};
  if (name == "float") return {.number = static_cast<int64_t>(reader.big_endian(4))};
  if (name == "double") return {.number = static_cast<int64_t>(reader.big_endian(8))};
  if (name == "long" || name == "int" || name == "short" || name == "char")
    return {.number = static_cast<int64_t>(reader.varint())};
  return read_object(reader, *known, depth, room);
}

RecordedValue Chunk::read_object(ByteReader& reader, const Type& type, int depth,
                                 size_t& room) const {
  RecordedValue object;
  for (const Field& field : type.fields) {
    if (!take_room(reader, room, 1)) break;
    const auto read_one = [&]() -> RecordedValue {
      if (field.is_pooled) return {.number = static_cast<int64_t>(reader.varint())};
      return read_value(reader, field.type, depth - 1, room);
    };
    if (!field.is_array) {
      object.parts.push_back(read_one());
      continue;
    }
    RecordedValue& array = object.parts.emplace_back();
    // The count is limited to the bytes left, since a type without fields would consume none.
    for (uint64_t left = std::min<uint64_t>(reader.varint(), reader.left());
         left > 0 && !reader.is_broken(); --left) {
      array.parts.push_back(read_one());
    }
  }
  return object;
}

const Chunk::Type* Chunk::type(uint64_t id) const {
  const auto found = types_.find(id);
  return found == types_.end() ? nullptr : &found->second;
}

const RecordedValue* Chunk::pooled(uint64_t type, int64_t key) const {
  const auto pool = pools_.find(type);
  if (pool == pools_.end()) return nullptr;
  const auto value = pool->second.find(key);
  return value == pool->second.end() ? nullptr : &value->second;
}

Result<> Chunk::visit(const std::function<void(const RecordedEvent&)>& visit) const {
  size_t left_room = room();
  for (size_t position = header_bytes; position < bytes_.size();) {
    ByteReader reader(bytes_, position);
    const uint64_t size = reader.varint();
    const uint64_t id = reader.varint();
    if (reader.is_broken() || size == 0 || size > bytes_.size() - position)
      return fail("an event of the flight recording is damaged", ErrorKind::invalid);
    position += size;
    const Type* known = type(id);
    if (id == metadata_event || id == checkpoint_event || known == nullptr) continue;
    ByteReader event(bytes_.substr(0, position), reader.position());
    const RecordedValue value = read_object(event, *known, depth_max, left_room);
    if (left_room == 0)
      return fail("the flight recording has more values than bytes for them", ErrorKind::invalid);
    if (!event.is_broken()) visit(RecordedEvent(*this, id, value));
  }
  return {};
}

}  // namespace alloy::pyroscope::java
