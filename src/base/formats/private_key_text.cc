#include "base/formats/private_key_text.h"

#include <algorithm>

namespace alloy {
namespace {

// Both the first and the last line of a key in PEM end like this.
constexpr std::string_view key_mark = "PRIVATE KEY-----";

}  // namespace

bool contains_private_key(std::string_view text) { return text.contains(key_mark); }

std::string hide_private_keys(std::string text) {
  if (!contains_private_key(text)) return text;
  std::string shown;
  std::string_view rest = text;
  for (bool is_in_key = false; !rest.empty(); is_in_key = !is_in_key) {
    const size_t mark = std::min(rest.find(key_mark), rest.size());
    const std::string_view part = rest.substr(0, mark + key_mark.size());
    shown += is_in_key ? "xxxxx-----END PRIVATE KEY-----" : part;
    rest.remove_prefix(part.size());
  }
  return shown;
}

}  // namespace alloy
