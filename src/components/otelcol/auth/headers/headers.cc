// otelcol.auth.headers sets headers of requests, also from what the sender of the telemetry sent.
#include <algorithm>
#include <map>

#include "base/file.h"
#include "base/text.h"
#include "components/otelcol/shared/auth.h"
#include "components/otelcol/shared/consumer.h"
#include "net/http/http_message.h"

namespace alloy::otelcol::auth_headers {
namespace {

enum class Action : uint8_t { insert, update, upsert, erase };

// An action as the configuration spells it: in capitals or not.
struct ActionName {
  Action action = Action::upsert;
  bool operator==(const ActionName&) const = default;
};
constexpr std::array<std::pair<std::string_view, Action>, 4> actions = {
    {{"insert", Action::insert},
     {"update", Action::update},
     {"upsert", Action::upsert},
     {"delete", Action::erase}}};

}  // namespace
}  // namespace alloy::otelcol::auth_headers

namespace alloy {

template <>
struct MemberTraits<otelcol::auth_headers::ActionName> {
  static constexpr std::string_view name = "string";
  static Result<otelcol::auth_headers::ActionName> parse(std::string_view text) {
    for (const auto& [known, action] : otelcol::auth_headers::actions) {
      if (net::equals_ignoring_case(known, text)) {
        return otelcol::auth_headers::ActionName{action};
      }
    }
    return fail("unknown action " + std::string(text), ErrorKind::invalid);
  }
  static std::string format(const otelcol::auth_headers::ActionName& value) {
    return std::string(
        std::ranges::find(otelcol::auth_headers::actions, value.action,
                          &std::pair<std::string_view, otelcol::auth_headers::Action>::second)
            ->first);
  }
};

}  // namespace alloy

namespace alloy::otelcol::auth_headers {
namespace {

struct HeaderRule {
  std::string key;
  std::optional<OptionalSecret> value;
  std::optional<std::string> from_context;
  std::optional<std::string> from_attribute;
  std::optional<std::string> value_file;
  std::optional<OptionalSecret> default_value;
  ActionName action;

  static constexpr auto schema() {
    using T = HeaderRule;
    return fields(
        required<&T::key>("key", "Name of the header."),
        optional<&T::value>("value", "Value of the header.").hidden(),
        optional<&T::from_context>("from_context",
                                   "Copies the value from this header of the incoming request."),
        optional<&T::from_attribute>(
            "from_attribute", "Copies the value from this attribute of the authenticated client."),
        optional<&T::value_file>("value_file",
                                 "Path of a file with the value. It is read for each request, or "
                                 "each second if it names a tenant or user.")
            .ours(),
        optional<&T::default_value>("default_value",
                                    "Value for clients that have no such header or attribute.")
            .hidden()
            .ours(),
        optional<&T::action>("action",
                             "What to do with the header: insert, update, upsert or delete."));
  }
  Result<> validate() const {
    if (key.empty()) return fail("key must be set to a non-empty string", ErrorKind::invalid);
    const int sources = value.has_value() + from_context.has_value() + from_attribute.has_value() +
                        value_file.has_value();
    if (sources == 0 && action.action != Action::erase) {
      return fail("either value, from_context or from_attribute must be provided",
                  ErrorKind::invalid);
    }
    if (sources > 1) {
      return fail("only one of value, from_context and from_attribute can be provided",
                  ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const HeaderRule&) const = default;
};

struct Arguments {
  std::vector<HeaderRule> headers;
  AuthHandlerPointer additional_auth;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(blocks<&T::headers>("header", "Headers to change, in order."),
                  optional<&T::additional_auth>(
                      "additional_auth",
                      "Handler of another authenticator, which adds its credentials afterwards.")
                      .ours(),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

Result<std::string> read_value(const std::string& path) {
  constexpr size_t value_bytes_max = 64 << 10;
  TRY(const std::string content, read_file(path, value_bytes_max));
  return std::string(trim(content));
}

// It has the values of the files that name a tenant or an account. The key is the path.
using Tenants = std::map<std::string, std::string>;

// A file that is missing or empty may be in the middle of a change, so its tenant stays.
Tenants read_tenants(const Arguments& arguments, Tenants tenants) {
  for (const HeaderRule& rule : arguments.headers) {
    std::string value = rule.value_file ? read_value(*rule.value_file).value_or("") : "";
    if (value.empty()) continue;
    outgoing::DestinationIdentity named;
    named.add_header(rule.key, value);
    if (!named.tenant.empty() || !named.account.empty() || tenants.contains(*rule.value_file))
      tenants[*rule.value_file] = std::move(value);
  }
  return tenants;
}

// It keeps the tenants that it was made with, because a backlog belongs to these.
class Handler final : public AuthHandler, public otlp::ReadsClient {
 public:
  Handler(Arguments arguments, Tenants tenants)
      : arguments_(std::move(arguments)), tenants_(std::move(tenants)) {}

  bool serves_clients() const override { return true; }
  bool serves_grpc() const override { return !next() || next()->serves_grpc(); }
  bool needs_transport_security() const override {
    return next() && next()->needs_transport_security();
  }
  otlp::ClientKeys client_keys() const override {
    otlp::ClientKeys keys = otlp::client_keys_of(next());
    for (const HeaderRule& rule : arguments_.headers) {
      if (rule.from_context) keys.add_header(*rule.from_context);
      if (rule.from_attribute) keys.attributes.insert(*rule.from_attribute);
    }
    return keys;
  }

  void identify(outgoing::DestinationIdentity& destination) const override {
    for (const HeaderRule& rule : arguments_.headers) {
      if (rule.value) destination.add_header(rule.key, value_of(rule, nullptr));
      if (rule.default_value && value_of(rule, nullptr).empty())
        destination.add_header(rule.key, rule.default_value->value);
      if (rule.value_file)
        destination.add_header(rule.key, value_in(*rule.value_file).value_or(""));
    }
    if (next()) next()->identify(destination);
  }

  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest request,
                           StopToken stop) override {
    for (const HeaderRule& rule : arguments_.headers) {
      const bool is_there = headers.contains(rule.key);
      const Action action = rule.action.action;
      if (action == Action::erase) {
        headers.remove(rule.key);
      } else if ((action == Action::insert && !is_there) ||
                 (action == Action::update && is_there) || action == Action::upsert) {
        std::string value = value_of(rule, request.client);
        if (rule.value_file) {
          CO_TRY(value, value_in(*rule.value_file));
        }
        if (value.empty() && rule.default_value) value = rule.default_value->value;
        headers.set(rule.key, value);
      }
    }
    if (next()) co_return co_await next()->authorize(headers, request, std::move(stop));
    co_return Result<>();
  }

 private:
  const AuthHandlerPointer& next() const { return arguments_.additional_auth; }
  Result<std::string> value_in(const std::string& path) const {
    const auto tenant = tenants_.find(path);
    return tenant != tenants_.end() ? tenant->second : read_value(path);
  }

  static std::string value_of(const HeaderRule& rule, const otlp::ClientContext* client) {
    if (rule.value) return rule.value->value;
    if (client == nullptr) return "";
    if (rule.from_context) {
      std::string name = *rule.from_context;
      std::ranges::transform(name, name.begin(),
                             [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
      const auto* values = client->find(name);
      return values == nullptr || values->empty() ? "" : values->front();
    }
    for (const auto& [name, value] : client->authenticated)
      if (rule.from_attribute && name == *rule.from_attribute) return value;
    return "";
  }

  const Arguments arguments_;
  const Tenants tenants_;
};

class HeadersAuth final : public ComponentWith<Arguments, AuthExports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments arguments) override {
    if (arguments.additional_auth && !arguments.additional_auth->serves_clients())
      return fail("additional_auth is not a client authenticator", ErrorKind::invalid);
    arguments_ = std::move(arguments);
    tenants_ = read_tenants(arguments_, {});
    set_exports({.handler = std::make_shared<Handler>(arguments_, tenants_)});
    updated_.notify();
    return {};
  }

  // Another tenant gets another handler, so exporters treat it as they would at a reload.
  Task<> run(StopToken stop) override {
    constexpr Duration look_interval = 1s;
    while (!stop.stop_requested()) {
      const bool has_files = std::ranges::any_of(
          arguments_.headers, [](const HeaderRule& rule) { return rule.value_file.has_value(); });
      co_await updated_.wait(stop, has_files ? look_interval : Duration::max());
      const Tenants former = std::exchange(tenants_, read_tenants(arguments_, tenants_));
      if (!std::ranges::includes(tenants_, former))
        set_exports({.handler = std::make_shared<Handler>(arguments_, tenants_)});
    }
  }

 private:
  Arguments arguments_;
  Tenants tenants_;
  Event updated_;
};

}  // namespace
}  // namespace alloy::otelcol::auth_headers

namespace alloy {

extern constexpr ComponentType otelcol_auth_headers = {
    .name = "otelcol.auth.headers",
    .doc = "Adds headers to the requests of exporters.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::auth_headers::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_headers::HeadersAuth>,
};

}  // namespace alloy
