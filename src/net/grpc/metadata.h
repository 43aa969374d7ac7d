// gRPC's header fields other than the status: metadata, timeouts, content types.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/duration.h"
#include "base/error.h"
#include "net/http/http_message.h"

namespace alloy::net::grpc {

// Tells whether a field belongs to the protocol and therefore isn't metadata.
bool is_reserved(std::string_view name);

// A value as it goes on the wire: base64 where the name ends in "-bin", otherwise printable ASCII.
std::string encode_value(std::string_view name, std::string_view value);
// Decodes a metadata value. Fails if a "-bin" field is not valid base64.
Result<std::string> decode_value(std::string_view name, std::string_view value);
// Checks the metadata of a client. The errors are the same as in Go's client.
Result<> check_metadata(const Headers& metadata);

// The value of grpc-timeout: at most eight digits and a unit. Rounds up.
std::string encode_timeout(Duration timeout);
Result<Duration> decode_timeout(std::string_view text);

// "application/grpc", also with "+proto" or parameters behind it.
bool is_grpc_content_type(std::string_view type);

}  // namespace alloy::net::grpc
