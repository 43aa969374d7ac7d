// otelcol.receiver.cloudflare takes logs that Cloudflare's Logpush sends.
#include <array>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_text.h"
#include "components/otelcol/shared/json_value.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/incoming/access_key.h"
#include "signals/otlp/request_budget.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_cloudflare {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

struct ServerArguments {
  std::string endpoint;
  std::optional<TlsServerArguments> tls;
  ByteSize max_request_body_size = ByteSize::mib(20);

  static constexpr auto schema() {
    using T = ServerArguments;
    return fields(
        required<&T::endpoint>("endpoint", "Address to listen on, as host:port.").listens(),
        optional<&T::max_request_body_size>("max_request_body_size",
                                            "Maximum size of an uncompressed body.")
            .ours(),
        block<&T::tls>("tls", "TLS settings of the server. Cloudflare requires TLS."));
  }
  bool operator==(const ServerArguments&) const = default;

  HttpServerArguments http() const {
    return {.endpoint = endpoint, .tls = tls, .max_request_body_size = max_request_body_size};
  }
};

enum class TimeFormat : uint8_t { rfc3339, unix_seconds, unix_nanoseconds };
constexpr auto enum_names(TimeFormat) {
  return std::array{EnumName{TimeFormat::rfc3339, "rfc3339"},
                    EnumName{TimeFormat::unix_seconds, "unix"},
                    EnumName{TimeFormat::unix_nanoseconds, "unixnano"}};
}

struct Arguments {
  ServerArguments server;
  std::optional<std::string> secret;
  std::string timestamp_field;
  std::string timestamp_format;
  std::string separator;
  std::map<std::string, std::string> attributes;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::secret>("secret", "Secret that requests must have in the header X-CF-Secret.")
            .guard()
            .hidden(),
        optional<&T::timestamp_field>(
            "timestamp_field", "Field that contains the time; `EdgeStartTimestamp` by default."),
        optional<&T::timestamp_format>(
            "timestamp_format",
            "Format of the time: `unix`, `unixnano` or `rfc3339` (the default)."),
        optional<&T::separator>("separator",
                                "Separator in the names of nested fields; `.` by default."),
        optional<&T::attributes>(
            "attributes",
            "Fields that become attributes, with the names of the attributes; all by default."),
        required_block<&T::output>("output", "Components that receive the logs."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

Result<TimeFormat> time_format(const std::string& text) {
  if (text.empty()) return TimeFormat::rfc3339;
  for (const auto& [format, name] : enum_names(TimeFormat()))
    if (name == text) return format;
  return fail(fmt::format("invalid timestamp_format \"{}\": unix, unixnano or rfc3339", text),
              ErrorKind::invalid);
}

Result<> Arguments::validate() const {
  if (server.endpoint.empty()) return fail("an endpoint must be specified", ErrorKind::invalid);
  TRY(time_format(timestamp_format));
  // An explicitly empty client_ca_file refuses every client, so no certificate is needed.
  if (const auto& tls = server.tls; tls && tls->client_ca_file != "") {
    if (tls->settings.key_file.empty() && tls->settings.key_pem.value.empty())
      return fail("tls was configured, but no key file was specified", ErrorKind::invalid);
    if (tls->settings.cert_file.empty() && tls->settings.cert_pem.empty())
      return fail("tls was configured, but no cert file was specified", ErrorKind::invalid);
  }
  if (!server.endpoint.contains(':')) {
    return fail(fmt::format("the endpoint {} has no port", server.endpoint), ErrorKind::invalid);
  }
  return {};
}

std::optional<int64_t> integer_of(const AnyValue& value) {
  if (value.is(AnyKind::integer)) return value.as_integer();
  if (value.is(AnyKind::text)) return parse_integer(value.as_text());
  return std::nullopt;
}

std::optional<uint64_t> time_of(const AnyValue& value, TimeFormat format) {
  if (format == TimeFormat::rfc3339) {
    const auto time = value.is(AnyKind::text) ? parse_rfc3339(value.as_text()) : std::nullopt;
    if (!time) return std::nullopt;
    return static_cast<uint64_t>(time->time_since_epoch().count());
  }
  const int64_t unit = format == TimeFormat::unix_seconds ? 1'000'000'000 : 1;
  int64_t time = integer_of(value).value_or(-1);
  if (time < 0 || __builtin_mul_overflow(time, unit, &time)) return std::nullopt;
  return static_cast<uint64_t>(time);
}

struct Severity {
  uint32_t number = 0;
  std::string_view text;
};

// Returns the severity for the status of the response to the visitor.
Severity severity_of(int64_t status) {
  if (status < 300) return {9, "Info"};
  if (status < 400) return {10, "Info2"};
  if (status < 500) return {13, "Warn"};
  return status < 600 ? Severity{17, "Error"} : Severity();
}

class LogWriter {
 public:
  LogWriter(const Arguments& arguments, TimeFormat format, WallTime now, size_t request_bytes)
      : arguments_(arguments),
        separator_(arguments.separator.empty() ? "." : arguments.separator),
        time_field_(arguments.timestamp_field.empty() ? "EdgeStartTimestamp"
                                                      : arguments.timestamp_field),
        format_(format),
        now_(static_cast<uint64_t>(now.time_since_epoch().count())),
        budget_(request_bytes) {}

  // Adds a log line, which must be a JSON object.
  Result<> add(std::string_view line) {
    TRY(const auto document, JsonDocument::parse(line));
    const AnyValue value = to_any_value(document.root(), builder_.scratch());
    if (!value.is(AnyKind::map)) return fail("a log is no JSON object", ErrorKind::invalid);
    const otlp::Attributes& members = value.as_map();
    const AnyValue* zone = members.find("ZoneName");
    otlp::LogRecord& record =
        builder_.add(scope_of(zone && zone->is(AnyKind::text) ? zone->as_text() : ""));
    record.observed_time_unix_nano = now_;
    record.body = value;
    if (const AnyValue* time = members.find(time_field_))
      record.time_unix_nano = time_of(*time, format_).value_or(0);
    if (const AnyValue* status = members.find("EdgeResponseStatus")) {
      if (const auto number = integer_of(*status)) {
        const Severity severity = severity_of(*number);
        record.severity_number = severity.number;
        record.severity_text = severity.text;
      }
    }
    for (const otlp::KeyValue& member : members) {
      const auto name = arguments_.attributes.find(std::string(member.key));
      if (name != arguments_.attributes.end()) {
        add_attribute(name->second, member.value, record);
      } else if (arguments_.attributes.empty()) {
        add_attribute(member.key, member.value, record);
      }
    }
    return {};
  }
  // Fails if the parents' names, which each nested field repeats, exceed the budget.
  Result<otlp::Part> build() const {
    TRY(budget_.check());
    return builder_.build();
  }

 private:
  using Builder = TelemetryBuilder<otlp::LogRecord>;

  Builder::ScopeItems& scope_of(std::string_view zone) {
    Builder::ScopeItems*& scope = scopes_[zone];
    if (scope != nullptr) return *scope;
    Builder::ResourceItems& resource = builder_.add_resource();
    if (!zone.empty()) {
      put(builder_.scratch(), resource.resource.edit().attributes, "cloudflare.zone",
          AnyValue::text(zone));
    }
    scope = &builder_.add_scope(resource);
    scope->scope.edit().name =
        "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/cloudflarereceiver";
    return *scope;
  }

  // Nested fields become separate attributes: "RequestHeaders.content_type".
  void add_attribute(std::string_view name, const AnyValue& value, otlp::LogRecord& record) {
    if (value.is(AnyKind::none)) return;
    if (!value.is(AnyKind::map))
      return put(builder_.scratch(), record.attributes, builder_.scratch().keep(name), value);
    for (const otlp::KeyValue& member : value.as_map()) {
      if (!budget_.add_repeated(name.size())) return;
      std::string inner(member.key);
      std::ranges::replace(inner, '-', '_');
      add_attribute(fmt::format("{}{}{}", name, separator_, inner), member.value, record);
    }
  }

  const Arguments& arguments_;
  const std::string separator_;
  const std::string time_field_;
  const TimeFormat format_;
  const uint64_t now_;
  Builder builder_;
  std::map<std::string_view, Builder::ScopeItems*> scopes_;  // The key is the zone.
  otlp::RequestBudget budget_;
};

class LogpushService final : public HttpService {
 public:
  using Arguments = receiver_cloudflare::Arguments;
  static constexpr std::string_view type = "cloudflare";

  LogpushService(const Options& options, std::shared_ptr<Forwarder> forwarder,
                 const Arguments& arguments)
      : HttpService(arguments.server.http()),
        forwarder_(std::move(forwarder)),
        arguments_(arguments),
        format_(time_format(arguments.timestamp_format).value_or(TimeFormat::rfc3339)),
        clock_(options.clock),
        logger_(options.logger) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    if (arguments_.secret &&
        !incoming::is_right_key(request.headers.get("X-CF-Secret"), *arguments_.secret))
      co_return net::ServerResponse{.status = 401};
    const auto admitted = co_await gate().admit(request);
    if (!admitted) co_return admitted.error();
    // Cloudflare sends "test" to check the endpoint before it sends logs.
    if (admitted->body == "test") co_return net::ServerResponse{.status = 200};
    LogWriter writer(arguments_, format_, clock_.wall(), admitted->body.size());
    for (const std::string_view line : split(admitted->body, '\n')) {
      const auto added = trim(line).empty() ? Result<>() : writer.add(line);
      if (!added) {
        logger_.error("a request can't be read", {{"err", added.error()}});
        co_return net::ServerResponse{.status = 422};
      }
    }
    auto logs = writer.build();
    if (!logs) {
      logger_.error("a request is too much", {{"err", logs.error()}});
      co_return net::ServerResponse{.status = 422};
    }
    const auto refusal = co_await forwarder_->take_converted(
        otlp::Signal::logs, *std::move(logs), admitted->client, "http", request.stop);
    if (!refusal) co_return net::ServerResponse{.status = 200};
    co_return net::text_response(refusal->is_permanent ? 400 : 503, refusal->message);
  }

 private:
  const std::shared_ptr<Forwarder> forwarder_;
  const Arguments arguments_;
  const TimeFormat format_;
  Clock& clock_;
  const Logger logger_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_cloudflare

namespace alloy {

extern constexpr ComponentType otelcol_receiver_cloudflare = {
    .name = "otelcol.receiver.cloudflare",
    .doc = "Receives logs from Cloudflare's Logpush.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_cloudflare::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_cloudflare::LogpushService>>,
};

}  // namespace alloy
