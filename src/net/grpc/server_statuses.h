// The statuses that a gRPC server answers with by itself, and their form in headers.
#pragma once

#include <expected>
#include <vector>

#include "net/grpc/message_reader.h"
#include "net/grpc/server.h"

namespace alloy::net::grpc {

std::vector<Header> status_fields(const Status& status);

// Returns the reason why no handler exists for a method.
Status unknown_method(const std::map<std::string, Method, std::less<>>& methods,
                      std::string_view name);

// Returns the status for an error of RequestMemory.
Status memory_status(const Error& error);

// Returns the original bytes of a request, or the answer. `memory` may be null.
std::expected<std::string, Status> unpack_request(Message message, std::string_view encoding,
                                                  size_t size_max, RequestMemory* memory);

}  // namespace alloy::net::grpc
