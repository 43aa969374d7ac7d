#include "convert/otelcol/guards/hollow_credentials.h"

#include <fmt/ranges.h>

#include "base/text.h"

namespace alloy::convert::otelcol {
namespace {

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

bool drop_hollow_credentials(Draft& arguments, const HollowLines& hollow) {
  Draft& block = arguments.has("htpasswd") ? arguments.block("htpasswd") : arguments;
  bool has_dropped = false;
  for (const std::string_view name : {"token", "other_tokens", "inline", "secret"}) {
    const Value rest = without_lines(block.value(name), hollow, name == "inline");
    if (equal(rest, block.value(name))) continue;
    has_dropped = true;
    // An empty literal would be a choice, and an empty list of users a mistake.
    if (rest.is_string() && trim(rest.as_string()).empty())
      block.set(name, Expression{name == "inline" ? R"("# no users")" : R"(sys.env(""))"});
    else
      block.set(name, rest);
  }
  return has_dropped;
}

}  // namespace alloy::convert::otelcol
