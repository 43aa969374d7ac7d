// Takes values and credentials out of the commands of Redis and Valkey.
#pragma once

#include <string>
#include <string_view>

namespace alloy::otelcol::redaction {

// Each line is a command. Keys and options stay: "SET key ? EX 60".
std::string sanitize_redis(std::string_view commands);

}  // namespace alloy::otelcol::redaction
