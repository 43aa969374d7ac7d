#include "ottl/trace_state_members.h"

#include <algorithm>

namespace alloy::ottl {
namespace {

constexpr size_t members_max = 32;
constexpr std::string_view blanks = " \t";

bool is_letter(char c) { return c >= 'a' && c <= 'z'; }
bool is_letter_or_digit(char c) { return is_letter(c) || (c >= '0' && c <= '9'); }

bool has_key_characters(std::string_view text) {
  return std::ranges::all_of(
      text, [](char c) { return is_letter_or_digit(c) || std::string_view("_-*/").contains(c); });
}

// A tenant may precede the system: "tenant@system".
bool is_key(std::string_view key) {
  const size_t at = key.find('@');
  const bool has_tenant = at != std::string_view::npos;
  const std::string_view tenant = key.substr(0, has_tenant ? at : 0);
  const std::string_view system = has_tenant ? key.substr(at + 1) : key;
  if (has_tenant && (tenant.empty() || tenant.size() > 241 || !is_letter_or_digit(tenant[0]))) {
    return false;
  }
  return !system.empty() && system.size() <= (has_tenant ? 14 : 256) && is_letter(system[0]) &&
         has_key_characters(tenant) && has_key_characters(system);
}

bool is_value(std::string_view value) {
  const auto fits = [](char c) { return c >= ' ' && c <= '~' && c != ',' && c != '='; };
  return !value.empty() && value.size() <= 256 && !value.ends_with(' ') &&
         std::ranges::all_of(value, fits);
}

}  // namespace

std::optional<TraceStateMembers> TraceStateMembers::parse(std::string_view state) {
  TraceStateMembers parsed;
  while (!state.empty()) {
    const size_t end = std::min(state.find(','), state.size());
    const std::string_view member = state.substr(0, end);
    state.remove_prefix(std::min(end + 1, state.size()));
    if (member.empty()) continue;
    const size_t equals = member.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    std::string_view key = member.substr(0, equals);
    std::string_view value = member.substr(equals + 1);
    key.remove_prefix(std::min(key.find_first_not_of(blanks), key.size()));
    value = value.substr(0, value.find_last_not_of(blanks) + 1);
    const bool is_valid = is_key(key) && is_value(value) && parsed.find(key).empty();
    if (!is_valid || parsed.members_.size() == members_max) return std::nullopt;
    parsed.members_.emplace_back(key, value);
  }
  return parsed;
}

std::string_view TraceStateMembers::find(std::string_view key) const {
  for (const auto& [name, value] : members_) {
    if (name == key) return value;
  }
  return {};
}

bool TraceStateMembers::set(std::string_view key, std::string_view value) {
  if (!is_key(key) || !is_value(value)) return false;
  std::erase_if(members_, [&](const auto& member) { return member.first == key; });
  if (members_.size() == members_max) members_.pop_back();
  members_.emplace(members_.begin(), key, value);
  return true;
}

std::string TraceStateMembers::text() const {
  std::string text;
  for (const auto& [key, value] : members_) {
    if (!text.empty()) text += ',';
    ((text += key) += '=') += value;
  }
  return text;
}

}  // namespace alloy::ottl
