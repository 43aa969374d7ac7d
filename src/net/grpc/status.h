// The result of a gRPC call: a code, a message, and the details in google.rpc.Status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/status_code.h"

namespace alloy::net::grpc {

using Code = StatusCode;

// Returns the name that Go uses: "Unavailable", "DeadlineExceeded"; "Code(77)" for a number without
// a name.
std::string name_of(Code code);

// A google.protobuf.Any.
struct StatusDetail {
  std::string type_url;  // "type.googleapis.com/google.rpc.BadRequest"
  std::string value;     // The message, encoded.
  bool operator==(const StatusDetail&) const = default;
};

struct [[nodiscard]] Status {
  Code code = Code::ok;
  std::string message;
  // How long the client should wait before it retries (google.rpc.RetryInfo).
  std::optional<Duration> retry_delay = std::nullopt;
  std::vector<StatusDetail> details = {};  // All details except RetryInfo.

  bool is_ok() const { return code == Code::ok; }
  // Returns a text such as "rpc error: code = Unavailable desc = try later".
  std::string to_string() const;
  bool operator==(const Status&) const = default;
};

// The value of the field grpc-message: percent-encoded, and back; what is badly encoded stays.
std::string encode_message(std::string_view text);
std::string decode_message(std::string_view text);

// The value of the field grpc-status-details-bin: a google.rpc.Status, before base64. Empty where
// code and message say it all.
std::string encode_details(const Status& status);
// Adds the details in a google.rpc.Status to the code and message. Returns false if it is invalid
// or has another code.
bool decode_details(std::string_view encoded, Status& status);

}  // namespace alloy::net::grpc
