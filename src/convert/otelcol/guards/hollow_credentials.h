// A line of a setting is hollow if all its references are empty, as in "team-${env:UNSET}". Anyone
// who reads the configuration knows the remainder, so no server accepts it as a credential. In a
// line of htpasswd, only the references in the password count.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "convert/draft.h"

namespace alloy::convert::otelcol {

// Says where the value of a reference stands in a text.
struct ReferencePlace {
  std::string reference;
  size_t begin = 0;
  size_t end = 0;
  bool is_missing = false;  // The value is empty, and has no empty default that allows it.
};

enum class HollowPart : unsigned char { all, after_colon };
using HollowLines = std::map<std::string, HollowPart, std::less<>>;

// `places` must be sorted by position, and omit the references that are deliberately empty.
void add_hollow_lines(std::string_view text, std::span<const ReferencePlace> places,
                      HollowLines& lines);

// Returns the tokens, users and secrets of a server or an authenticator, each on a line.
std::string credentials_in(Draft& arguments);

// Drops credentials with a missing part from a server's or authenticator's arguments; true if any.
bool drop_hollow_credentials(Draft& arguments, const HollowLines& hollow);

}  // namespace alloy::convert::otelcol
