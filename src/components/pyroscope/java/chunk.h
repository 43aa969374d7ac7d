// A self-contained chunk of a Java flight recording: its type definitions, constant pools and
// events.
#pragma once

#include "components/pyroscope/java/flight_recording.h"

namespace alloy::pyroscope::java {

// Reads bytes in sequence. After a read past the end, all further reads return zero.
class ByteReader {
 public:
  ByteReader(std::string_view bytes, size_t position) : bytes_(bytes), position_(position) {}

  size_t position() const { return position_; }
  bool is_broken() const { return is_broken_; }
  size_t left() const { return position_ < bytes_.size() ? bytes_.size() - position_ : 0; }
  std::string_view take(uint64_t size);
  uint64_t big_endian(size_t size);
  uint64_t varint();  // Each byte has seven bits of the number; the ninth has eight.

 private:
  std::string_view bytes_;
  size_t position_;
  bool is_broken_ = false;
};

class Chunk {
 public:
  struct Field {
    std::string name;
    uint64_t type = 0;
    bool is_pooled = false;  // The value is a key into its type's constant pool.
    bool is_array = false;
  };
  struct Type {
    std::string name;
    std::vector<Field> fields;
  };

  // Reads the chunk at the beginning of the data.
  static Result<Chunk> read(std::string_view bytes);
  size_t size() const { return bytes_.size(); }
  Result<> visit(const std::function<void(const RecordedEvent&)>& visit) const;

  const Type* type(uint64_t id) const;
  // Returns the value that a field of an event refers to, or null.
  const RecordedValue* pooled(uint64_t type, int64_t key) const;
  int64_t ticks_per_second() const { return ticks_per_second_; }

 private:
  struct Element;

  // Limits the number of values and text bytes, since types without fields take no input and
  // checkpoints can be read twice. Beyond the limit, reading fails.
  size_t room() const { return 4 * bytes_.size(); }
  bool read_types(size_t position);
  void add_type(const Element& element);
  bool read_pools(size_t position);
  bool read_pool(ByteReader& reader, size_t& room);
  RecordedValue read_value(ByteReader& reader, uint64_t type, int depth, size_t& room) const;
  RecordedValue read_object(ByteReader& reader, const Type& type, int depth, size_t& room) const;

  std::string_view bytes_;
  int64_t ticks_per_second_ = 1'000'000'000;
  size_t metadata_position_ = 0;
  std::unordered_map<uint64_t, Type> types_;
  // The constant pools, by type id.
  std::unordered_map<uint64_t, std::unordered_map<int64_t, RecordedValue>> pools_;
};

}  // namespace alloy::pyroscope::java
