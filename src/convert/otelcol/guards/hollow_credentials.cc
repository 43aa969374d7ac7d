#include "convert/otelcol/guards/hollow_credentials.h"

#include <fmt/ranges.h>

#include "base/text.h"

namespace alloy::convert::otelcol {
namespace {

constexpr std::string_view credential_names[] = {"token", "other_tokens", "inline", "secret"};

Draft& block_of_credentials(Draft& arguments) {
  return arguments.has("htpasswd") ? arguments.block("htpasswd") : arguments;
}

void append_lines(const Value& value, std::string& out) {
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    append_lines(value.as_array()->at(i), out);
  if (value.is_string()) out.append(trim(value.as_string())) += '\n';
}

Value without_lines(const Value& value, const HollowLines& hollow, bool has_users) {
  if (value.is_array()) {
    std::vector<Value> elements;
    for (size_t i = 0; i < value.as_array()->size(); ++i)
      elements.push_back(without_lines(value.as_array()->at(i), hollow, has_users));
    return Value::array(std::move(elements));
  }
  if (!value.is_string()) return value;
  std::vector<std::string_view> lines = split(value.as_string(), '\n');
  std::erase_if(lines, [&](std::string_view line) {
    const auto found = hollow.find(trim(line));
    return found != hollow.end() && (has_users || found->second == HollowPart::all);
  });
  return Value::string(fmt::format("{}", fmt::join(lines, "\n")));
}

}  // namespace

void add_hollow_lines(std::string_view text, std::span<const ReferencePlace> places,
                      HollowLines& lines) {
  size_t values_end = 0;  // A value may reach into later lines.
  while (!places.empty()) {
    const size_t begin = text.substr(0, places.front().begin).rfind('\n') + 1;
    const size_t end = text.find('\n', begin);
    const size_t colon = begin + std::min(text.substr(begin, end - begin).find(':'), text.size());
    size_t missing_at = 0;
    for (; !places.empty() && places.front().begin <= end; places = places.subspan(1))
      (places.front().is_missing ? missing_at : values_end) = places.front().end;
    const std::string_view line = trim(text.substr(begin, end - begin));
    if (values_end <= begin && !line.empty())
      lines.insert_or_assign(std::string(line), HollowPart::all);
    else if (values_end <= colon + 1 && missing_at > colon)
      lines.emplace(line, HollowPart::after_colon);
  }
}

std::string credentials_in(Draft& arguments) {
  std::string lines;
  for (const std::string_view name : credential_names)
    append_lines(block_of_credentials(arguments).value(name), lines);
  return lines;
}

bool drop_hollow_credentials(Draft& arguments, const HollowLines& hollow) {
  Draft& block = block_of_credentials(arguments);
  bool has_dropped = false;
  for (const std::string_view name : credential_names) {
    const Value rest = without_lines(block.value(name), hollow, name == "inline");
    if (equal(rest, block.value(name))) continue;
    has_dropped = true;
    // An empty literal would count as deliberate, and an empty list of users would be an error.
    if (rest.is_string() && trim(rest.as_string()).empty())
      block.set(name, Expression{name == "inline" ? R"("# no users")" : R"(sys.env(""))"});
    else
      block.set(name, rest);
  }
  return has_dropped;
}

}  // namespace alloy::convert::otelcol
