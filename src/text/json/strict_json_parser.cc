#include "text/json/strict_json_parser.h"

namespace alloy {
namespace {

// A Maker that builds no values, for when only the errors matter.
struct Nothing {
  struct Value {};
  struct Member {
    std::string key;
    Value value;
  };
  static Value boolean(bool) { return {}; }
  static Value integer(int64_t) { return {}; }
  static Value floating(double) { return {}; }
  static Value string(const std::string&) { return {}; }
  static Value array(const std::vector<Value>&) { return {}; }
  static Value object(const std::vector<Member>&) { return {}; }
};

}  // namespace

std::string json_error(std::string_view text) {
  const auto read = StrictJsonParser<Nothing>(text, JsonReader::standard).run();
  return read ? std::string() : read.error().message();
}

}  // namespace alloy
