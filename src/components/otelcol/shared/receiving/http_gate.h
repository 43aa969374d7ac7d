// The common checks for every request to an otelcol receiver's HTTP server: rules for pages of
// other origins, authentication, limits, decompression.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/shared/incoming/admission.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

struct Admitted {
  std::string body;  // The body is already decompressed.
  std::shared_ptr<const otlp::ClientContext> client;
};

class HttpGate {
 public:
  explicit HttpGate(HttpServerArguments arguments) : arguments_(std::move(arguments)) {}

  const HttpServerArguments& arguments() const { return arguments_; }

  // Memory for a body's parsed values is reserved before parsing, unless the body is passed on
  // unchanged or its reader counts the memory itself.
  enum class Form : uint8_t { text_or_protobuf, other };
  // Returns the body and its sender, or the response to send if the request goes no further.
  Task<std::expected<Admitted, net::ServerResponse>> admit(
      const net::ServerRequest& request, Form form = Form::text_or_protobuf) const;
  // Returns the response to a browser's preflight request, or nothing for other requests.
  std::optional<net::ServerResponse> preflight(const net::ServerRequest& request) const;
  // Lets pages of allowed origins see the answer.
  void open_to_origin(const net::Headers& request, net::Headers& response) const;

 private:
  bool is_allowed_origin(std::string_view origin) const;

  const HttpServerArguments arguments_;
};

// Returns the attributes of the sender, or the error if it is refused. Returns nothing if only
// AuthHandler::authenticate_slowly() can tell.
std::optional<Result<AuthHandler::Attributes>> authenticate_quickly(const ServerAuth& auth,
                                                                    const net::Headers& headers);

// Returns the content type in lower case and without parameters: "application/json".
std::string media_type(const net::Headers& headers);

// The metadata of a request or call, for components that look at it: names in lower case.
std::shared_ptr<const otlp::ClientContext> make_context(const net::Headers& headers,
                                                        std::string peer_address,
                                                        AuthHandler::Attributes authenticated,
                                                        bool include_metadata);

}  // namespace alloy::otelcol
