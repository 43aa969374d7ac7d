// A URL in a component's arguments, which is validated when the configuration is loaded.
#pragma once

#include <string>

#include "net/url.h"
#include "schema/describe.h"

namespace alloy {

struct UrlArgument {
  std::string text;  // The URL as it was configured.

  bool empty() const { return text.empty(); }
  bool operator==(const UrlArgument&) const = default;
};

template <>
struct MemberTraits<UrlArgument> {
  static constexpr std::string_view name = "string";
  // The API shows a URL even if it equals the default.
  static constexpr bool is_comparable = false;
  // Fails with the errors of net/url.h, such as `parse "x": …`.
  static Result<UrlArgument> parse(std::string_view text) {
    TRY(net::parse_url(text));
    return UrlArgument{std::string(text)};
  }
  // Returns the escaped URL with its password redacted.
  static std::string format(const UrlArgument& value) {
    const auto url = net::parse_url(value.text);
    return url ? url->redacted() : value.text;
  }
};

}  // namespace alloy
