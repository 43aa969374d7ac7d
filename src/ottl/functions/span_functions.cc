// Functions of spans: whether it is a root, and the name that the semantic conventions give it.
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/function.h"
#include "text/plain_number.h"

namespace alloy::ottl {
namespace {

Result<Value> is_root_span(const Call&, Context& context) {
  const std::string_view parent = context.span->read().parent_span_id;
  return Value::boolean(parent.find_first_not_of('\0') == std::string_view::npos);
}

// Returns how many spans one stands for after sampling, by the threshold in its trace state
// (opentelemetry.io/docs/specs/otel/trace/tracestate-probability-sampling).
Result<Value> adjusted_count(const Call&, Context& context) {
  for (const std::string_view member : split(context.span->read().trace_state, ',')) {
    if (!trim(member).starts_with("ot=")) continue;
    for (const std::string_view field : split(trim(member).substr(3), ';')) {
      if (!field.starts_with("th:")) continue;
      const std::string_view digits = field.substr(3);
      constexpr size_t digits_max = 14;
      const auto threshold = parse_plain<uint64_t>(digits, 16);
      if (!threshold || digits.size() > digits_max) {
        return fail("the trace state has a malformed threshold");
      }
      constexpr double all = 0x1p56;
      const uint64_t rejected = *threshold << (4 * (digits_max - digits.size()));
      return Value::real(all / (all - static_cast<double>(rejected)));
    }
  }
  return Value::real(1);
}

// The low-cardinality name of a span by the conventions for HTTP, RPC, databases and messaging
// (opentelemetry.io/docs/specs/semconv). Each attribute also has its older name.
class ConventionalName {
 public:
  explicit ConventionalName(const otlp::Span& span) : attributes_(span.attributes) {}

  std::string of_kind(uint32_t kind) const {
    constexpr uint32_t of_server = 2;
    constexpr uint32_t of_client = 3;
    constexpr uint32_t of_consumer = 5;
    std::string name;
    if (kind == of_server) name = http("http.route");
    if (kind == of_client) name = http("url.template");
    if (name.empty() && (kind == of_server || kind == of_client)) name = rpc();
    if (name.empty() && kind == of_client) name = database();
    if (name.empty() && kind >= of_server && kind <= of_consumer) name = messaging();
    return name;
  }

 private:
  bool has(std::string_view key) const { return attributes_.find(key) != nullptr; }
  std::string text(std::string_view key, std::string_view older = {}) const {
    const AnyValue* value = attributes_.find(key);
    if (value == nullptr && !older.empty()) value = attributes_.find(older);
    return value ? value->to_text() : std::string();
  }
  bool is_true(std::string_view key) const {
    const AnyValue* value = attributes_.find(key);
    return value && value->is(AnyKind::boolean) && value->as_boolean();
  }
  // Joins two texts with a separator, which is left out if either is empty.
  static std::string joined(const std::string& left, char between, const std::string& right) {
    return left.empty() || right.empty() ? left + right : left + between + right;
  }
  std::string server() const { return joined(text("server.address"), ':', text("server.port")); }

  std::string http(std::string_view target) const {
    const std::string method = text("http.request.method", "http.method");
    return method.empty() ? method : joined(method, ' ', text(target));
  }

  std::string rpc() const {
    const std::string system = text("rpc.system.name", "rpc.system");
    if (system.empty()) return system;
    const std::string method = text("rpc.method", "rpc.grpc.method");
    const std::string service = text("rpc.service", "rpc.grpc.service");
    if (method.empty()) return service.empty() ? system : service + "/*";
    return joined(service, '/', method);
  }

  std::string database() const {
    const std::string system = text("db.system.name", "db.system");
    if (system.empty()) return system;
    if (has("db.query.summary")) return text("db.query.summary");
    std::string object = text("db.collection.name");
    if (object.empty()) object = text("db.stored_procedure.name");
    std::string target = joined(text("db.namespace", "db.name"), '.', object);
    if (target.empty() && has("server.address")) target = server();
    const std::string name = joined(text("db.operation.name", "db.operation"), ' ', target);
    return name.empty() ? system : name;
  }

  std::string messaging() const {
    const std::string system = text("messaging.system");
    if (system.empty()) return system;
    std::string destination;
    if (is_true("messaging.destination.temporary")) {
      destination = "(temporary)";
    } else if (is_true("messaging.destination.anonymous")) {
      destination = "(anonymous)";
    } else if (has("messaging.destination.template")) {
      destination = text("messaging.destination.template");
    } else {
      destination = text("messaging.destination.name", "messaging.destination");
      if (destination.empty() && has("server.address")) destination = server();
    }
    const std::string name =
        joined(text("messaging.operation.name", "messaging.operation"), ' ', destination);
    return name.empty() ? system : name;
  }

  const Attributes& attributes_;
};

Result<Value> set_semconv_span_name(const Call& call, Context& context) {
  const otlp::Span& span = context.span->read();
  const std::string name = ConventionalName(span).of_kind(span.kind);
  if (name.empty() || name == span.name) return Value();
  const std::string_view before = span.name;
  otlp::Span& changed = context.span->edit();
  changed.name = context.scratch.keep(std::string_view(name));
  if (call.has(1)) {
    changed.attributes.set(context.scratch, call.literal_text(1), AnyValue::text(before));
  }
  return Value();
}

Result<std::shared_ptr<const void>> check_semconv(const Call& call) {
  const std::string_view version = call.literal_text(0);
  const std::vector<std::string_view> parts = split(version, '.');
  int minor = -1;
  int patch = 0;
  const auto number = [](std::string_view text, int& into) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
    return error == std::errc{} && end == text.data() + text.size();
  };
  const bool is_version =
      parts.size() == 3 && parts[0] == "1" && number(parts[1], minor) && number(parts[2], patch);
  // The rules for names are the same from 1.40 to 1.43. Grafana Alloy knows no version after 1.40;
  // its error message is kept for versions that are too old.
  const bool is_too_new = is_version && std::pair(minor, patch) > std::pair(43, 0);
  if (!is_version || minor < 37 || is_too_new) {
    return fail(fmt::format("unsupported semconv version {}: must be between 1.37.0 and {}",
                            quote(version), is_too_new ? "1.43.0" : "1.40.0"));
  }
  if (call.has(1) && call.literal_text(1).empty()) {
    return fail("originalSpanNameAttribute cannot be an empty string");
  }
  return nullptr;
}

}  // namespace

std::span<const Function> span_functions() {
  static constexpr Function functions[] = {
      {.name = "IsRootSpan", .parameters = "", .run = is_root_span, .levels = only(Level::span)},
      {.name = "AdjustedCount",
       .parameters = "",
       .run = adjusted_count,
       .levels = only(Level::span),
       .only_in = Dialect::values},
      {.name = "set_semconv_span_name",
       .parameters = "semconv_version:\"text\" original_span_name_attribute?:\"text\"",
       .run = set_semconv_span_name,
       .prepare = check_semconv,
       .levels = only(Level::span)}};
  return functions;
}

}  // namespace alloy::ottl
