#include "net/grpc/server_statuses.h"

#include <fmt/format.h>

#include "net/grpc/flow.h"
#include "net/grpc/metadata.h"

namespace alloy::net::grpc {

std::vector<Header> status_fields(const Status& status) {
  std::vector<Header> fields = {{"grpc-status", std::to_string(static_cast<int>(status.code))}};
  if (!status.message.empty()) fields.push_back({"grpc-message", encode_message(status.message)});
  if (const std::string details = encode_details(status); !details.empty()) {
    const std::string name = "grpc-status-details-bin";
    fields.push_back({name, encode_value(name, details)});
  }
  return fields;
}

Status unknown_method(const std::map<std::string, Method, std::less<>>& methods,
                      std::string_view name) {
  const size_t slash = name.rfind('/');
  if (!name.starts_with('/') || slash == 0)
    return {Code::unimplemented, fmt::format("malformed method name: \"{}\"", name)};
  const std::string_view service = name.substr(0, slash + 1);
  const auto first = methods.lower_bound(service);
  const std::string_view service_name = service.substr(1, slash - 1);
  if (first == methods.end() || !first->first.starts_with(service))
    return {Code::unimplemented, fmt::format("unknown service {}", service_name)};
  return {Code::unimplemented,
          fmt::format("unknown method {} for service {}", name.substr(slash + 1), service_name)};
}

Status memory_status(const Error& error) {
  return {error.kind() == ErrorKind::full ? Code::resource_exhausted : Code::unavailable,
          error.message()};
}

std::expected<std::string, Status> unpack_request(Message message, std::string_view encoding,
                                                  size_t size_max, RequestMemory* memory) {
  const Compression compression = compression_by_name(encoding).value_or(Compression::none);
  if (memory && message.packing == Packing::compressed && compression != Compression::none) {
    auto unpacked = memory->unpack(
        compression == Compression::snappy ? "x-snappy-framed" : encoding, message.bytes, size_max);
    if (unpacked) return *std::move(unpacked);
    if (memory->has_refused()) return std::unexpected(memory_status(unpacked.error()));
    // The message is broken or too large. Unpacking it again yields gRPC's error text.
  }
  return unpack(std::move(message), encoding, size_max, Code::unimplemented);
}

}  // namespace alloy::net::grpc
