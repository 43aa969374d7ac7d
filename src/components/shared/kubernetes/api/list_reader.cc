#include "components/shared/kubernetes/api/list_reader.h"

#include "base/text.h"

namespace alloy::kubernetes {
namespace {

constexpr int64_t depth_of_items = 2;  // Items are nested in the list's object and its array.

// Tells whether the text ends with `"items": [`.
bool opens_items(std::string_view text) {
  for (const char last : {'[', ':'}) {
    if (!text.ends_with(last)) return false;
    text = text.substr(0, text.size() - 1);
    text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  }
  return text.ends_with(R"("items")");
}

}  // namespace

bool ListReader::step(char byte) {
  if (is_in_string_) {
    is_in_string_ = is_escaped_ || byte != '"';
    is_escaped_ = !is_escaped_ && byte == '\\';
    return false;
  }
  if (byte == '"') is_in_string_ = true;
  if (byte == '{' || byte == '[') ++depth_;
  if (byte == '}' || byte == ']') --depth_;
  return true;
}

Result<> ListReader::take(std::string_view piece) {
  size_t begin = 0;  // The first byte that hasn't been copied.
  for (size_t i = 0; i < piece.size(); ++i) {
    const char byte = piece[i];
    if (!step(byte) || depth_ > depth_of_items) continue;
    if (!is_in_items_) {
      if (byte != '[' || depth_ != depth_of_items) continue;
      envelope_ += piece.substr(begin, i + 1 - begin);
      begin = i + 1;
      is_in_items_ = opens_items(envelope_);
    } else if (byte == ',' || depth_ < depth_of_items) {
      item_ += piece.substr(begin, i - begin);
      TRY(end_item());
      is_in_items_ = byte == ',';
      begin = is_in_items_ ? i + 1 : i;
    }
  }
  (is_in_items_ ? item_ : envelope_) += piece.substr(begin);
  if (item_.size() + envelope_.size() > object_bytes_max) return fail("an object is too large");
  return {};
}

Result<> ListReader::end_item() {
  if (!trim(item_).empty()) {
    TRY(const auto document, JsonDocument::parse(item_));
    ClusterObjectPointer object = type_.decode(document.root());
    list_.objects.push_back(keep_ ? keep_(std::move(object), item_) : std::move(object));
    TRY(document.check());
  }
  item_.clear();
  return {};
}

Result<ObjectList> ListReader::finish() {
  TRY(const auto document, JsonDocument::parse(envelope_));
  const JsonNode root = document.root();
  // Decodes items that the streaming scan missed, because "items" is spelled differently or has the
  // wrong type.
  for (const JsonNode& item : root["items"].elements()) list_.objects.push_back(type_.decode(item));
  list_.version = root["metadata"]["resourceVersion"].text();
  list_.next = root["metadata"]["continue"].text();
  TRY(document.check());
  return std::move(list_);
}

}  // namespace alloy::kubernetes
