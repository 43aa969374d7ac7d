// Percent-escaping, under the names that users of net/url.h know.
#pragma once

#include "text/url_escape.h"

namespace alloy::net {

using alloy::escape_url_part;
using alloy::is_escaped_path;
using alloy::unescape_url_part;
using alloy::UrlPart;

}  // namespace alloy::net
