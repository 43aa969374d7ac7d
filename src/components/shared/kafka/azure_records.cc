#include "components/shared/kafka/azure_records.h"

#include <algorithm>

#include "net/http/http_message.h"
#include "text/json_document.h"

namespace alloy::kafka {
namespace {

// Walks over JSON that is known to be valid, to find where values begin and end.
class Walker {
 public:
  explicit Walker(std::string_view text) : text_(text) {}

  bool take(char c) {
    skip_blanks();
    if (at_ >= text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  // Consumes the next JSON value and returns its raw text.
  std::string_view take_value() {
    skip_blanks();
    const size_t begin = at_;
    int depth = 0;
    do {
      const char c = text_[at_];
      if (c == '"') {
        skip_string();
        continue;
      }
      if (c == '{' || c == '[') ++depth;
      if (c == '}' || c == ']') --depth;
      ++at_;
      if (depth > 0 || c == '}' || c == ']') continue;
      while (at_ < text_.size() && !std::string_view(",]} \t\r\n").contains(text_[at_])) ++at_;
    } while (depth > 0 && at_ < text_.size());
    return text_.substr(begin, at_ - begin);
  }

 private:
  void skip_blanks() {
    while (at_ < text_.size() && std::string_view(" \t\r\n").contains(text_[at_])) ++at_;
  }
  void skip_string() {
    for (++at_; at_ < text_.size() && text_[at_] != '"'; ++at_)
      if (text_[at_] == '\\') ++at_;
    at_ = std::min(at_ + 1, text_.size());
  }

  std::string_view text_;
  size_t at_ = 0;
};

// Returns the raw elements of the message's array "records".
std::vector<std::string_view> raw_records(std::string_view message) {
  std::vector<std::string_view> records;
  Walker walker(message);
  if (!walker.take('{')) return records;
  while (!walker.take('}')) {
    const std::string_view name = walker.take_value();
    if (!walker.take(':')) break;
    if (!net::equals_ignoring_case(name, "\"records\"")) {
      walker.take_value();
    } else if (walker.take('[')) {
      records.clear();
      while (!walker.take(']')) {
        records.push_back(walker.take_value());
        walker.take(',');
      }
    }
    walker.take(',');
  }
  return records;
}

Result<std::vector<std::string>> read_records(std::string_view message) {
  TRY(const auto document, JsonDocument::parse(message));
  if (!document.root().is_object()) return fail("not an object", ErrorKind::invalid);
  const JsonNode all = document.root()["records"];
  if (all && !all.is_array()) return fail("records: not an array", ErrorKind::invalid);
  const auto records = raw_records(message);
  return std::vector<std::string>(records.begin(), records.end());
}

}  // namespace

Result<std::vector<std::string>> split_azure_records(std::string_view message) {
  auto records = read_records(message);
  if (records || JsonDocument::parse(message)) return records;
  // Function apps write single quotes where JSON has double ones.
  std::string repaired(message);
  std::ranges::replace(repaired, '\'', '"');
  if (!JsonDocument::parse(repaired)) return records;
  return read_records(repaired);
}

}  // namespace alloy::kafka
