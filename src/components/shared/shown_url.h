// Returns the text that the API shows for a URL that is a plain text in the configuration.
#pragma once

#include <string>

#include "net/url.h"

namespace alloy {

// Returns the URL with its password redacted. Other texts are returned unchanged.
inline std::string shown_url(const std::string& text) {
  const auto url = net::parse_url(text);
  return url && url->password ? url->redacted() : text;
}

}  // namespace alloy
