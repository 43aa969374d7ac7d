// The arguments of import.http as `validate` knows them; when it runs, a component has its own
// (component_import.h).
#include "runtime/graph/blocks.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

struct HttpImport {
  std::string url;
  std::string method = "GET";
  std::map<std::string, OptionalSecret> headers;
  std::string body;
  Duration poll_frequency = 1min;
  Duration poll_timeout = 10s;
  std::map<std::string, Value> client;

  static constexpr auto schema() {
    return fields(
        required<&HttpImport::url>("url", "URL of the module."),
        optional<&HttpImport::method>("method", "HTTP method of the request."),
        optional<&HttpImport::headers>("headers", "Headers of the request."),
        optional<&HttpImport::body>("body", "The body of the request."),
        optional<&HttpImport::poll_frequency>("poll_frequency", "How often to request the module."),
        optional<&HttpImport::poll_timeout>("poll_timeout", "Timeout for a request."),
        block<&HttpImport::client>("client", "Settings of the HTTP client."));
  }
};

}  // namespace

const Schema& import_http_schema() { return schema_of<HttpImport>; }

}  // namespace alloy::runtime
