// The dialect of MessagePack that gossip uses: the specification before strings and binaries were
// told apart ("raw"), structs as maps with their keys in byte order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/formats/message_pack.h"

namespace alloy::cluster {

class MsgpackWriter {
 public:
  explicit MsgpackWriter(std::string& out) : out_(out) {}

  void map(size_t members);
  void array(size_t elements);
  void raw(std::string_view bytes);
  void nil() { byte(0xc0); }
  void boolean(bool value) { byte(value ? 0xc3 : 0xc2); }
  void unsigned_integer(uint64_t value);
  // Fields that are signed in Grafana Alloy keep a signed encoding: 200 is d1 00 c8.
  void signed_integer(int64_t value);
  // Appends values that are already encoded.
  void append(std::string_view encoded) { out_ += encoded; }

 private:
  void byte(unsigned value) { out_ += static_cast<char>(value); }
  std::string& out_;
};

// Reads liberally, as Grafana Alloy does: any width and sign that fits, old and new strings, arrays
// of integers as bytes. After an error every further read fails too.
class MsgpackReader {
 public:
  explicit MsgpackReader(std::string_view bytes) : reader_(bytes) {}

  bool ok() const { return !reader_.is_broken(); }
  // Returns the data after the values that have been read.
  std::string_view rest() const { return reader_.rest(); }

  // A struct is a map, or an array in the order of declaration.
  struct Header {
    size_t count = 0;
    bool is_map = true;
  };
  Header map_or_array();
  bool is_nil() const { return reader_.peek() == PackedType::nil || reader_.at_end(); }
  // These functions read nil as an empty text, false or zero.
  std::string raw();
  bool boolean();
  uint64_t unsigned_integer(uint64_t max);
  int64_t signed_integer();
  // Fails this and every further read: the value makes no sense to the caller.
  void reject() { reader_.refuse(); }
  // Passes over one value of any kind.
  void skip() { reader_.skip(); }

 private:
  MessagePackReader reader_;
};

}  // namespace alloy::cluster
