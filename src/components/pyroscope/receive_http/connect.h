// The server's side of Connect (https://connectrpc.com/docs/protocol) and of gRPC over the same
// port, for calls with one request and one answer.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "net/http/http_message.h"

namespace alloy::pyroscope::receive_http {

enum class RpcEncoding : uint8_t { protobuf, json, grpc };

// Returns nothing if the media type belongs to no supported RPC encoding.
std::optional<RpcEncoding> rpc_encoding_of(const net::Headers& headers);

// The message of a request, without its frame and compression.
Task<Result<std::string>> read_rpc_message(net::ServerRequest* request, RpcEncoding encoding,
                                           size_t size_max);

// `message` is in the request's encoding.
net::ServerResponse answer_rpc(RpcEncoding encoding, std::string message);

// An RPC status: its name in the Connect protocol, its gRPC number and its HTTP status.
struct RpcCode {
  std::string_view name;
  int number;
  int status;
};
inline constexpr RpcCode rpc_invalid_argument = {"invalid_argument", 3, 400};
inline constexpr RpcCode rpc_resource_exhausted = {"resource_exhausted", 8, 429};
inline constexpr RpcCode rpc_unimplemented = {"unimplemented", 12, 501};
inline constexpr RpcCode rpc_internal = {"internal", 13, 500};
inline constexpr RpcCode rpc_unavailable = {"unavailable", 14, 503};

net::ServerResponse refuse_rpc(RpcEncoding encoding, const RpcCode& code, std::string message);

}  // namespace alloy::pyroscope::receive_http
