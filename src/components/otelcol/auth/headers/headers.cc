// otelcol.auth.headers sets headers of requests, also from what the sender of the telemetry sent.
#include <algorithm>
#include <map>

#include "base/ascii.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/owner_file.h"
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
                                 "Path of a file with the value. It is read for each request.")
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

// The files with header values, keyed by header name and path.
using Files = std::map<std::pair<std::string, std::string>, OwnerFile>;

class Handler final : public AuthHandler, public otlp::ReadsClient {
 public:
  Handler(Arguments arguments, Files files)
      : arguments_(std::move(arguments)), files_(std::move(files)) {}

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
      if (rule.value_file) file_of(rule).identify(destination);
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
          CO_TRY(value, file_of(rule).read());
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
  const OwnerFile& file_of(const HeaderRule& rule) const {
    return files_.at({rule.key, *rule.value_file});
  }

  static std::string value_of(const HeaderRule& rule, const otlp::ClientContext* client) {
    if (rule.value) return rule.value->value;
    if (client == nullptr) return "";
    if (rule.from_context) {
      const auto* values = client->find(ascii::lower(*rule.from_context));
      return values == nullptr || values->empty() ? "" : values->front();
    }
    for (const auto& [name, value] : client->authenticated)
      if (rule.from_attribute && name == *rule.from_attribute) return value;
    return "";
  }

  const Arguments arguments_;
  const Files files_;
};

class HeadersAuth final : public AuthComponent<Arguments> {
 public:
  using AuthComponent::AuthComponent;

 private:
  Result<AuthHandlerPointer> make_handler(const Arguments& arguments) override {
    if (arguments.additional_auth && !arguments.additional_auth->serves_clients())
      return fail("additional_auth is not a client authenticator", ErrorKind::invalid);
    Files files;
    for (const HeaderRule& rule : arguments.headers) {
      if (!rule.value_file) continue;
      using enum OwnerFile::IfEmpty;
      const auto if_empty = rule.default_value ? send_for_default : send_without_owner;
      files.try_emplace({rule.key, *rule.value_file},
                        watch({*rule.value_file, rule.key, if_empty}));
    }
    return std::make_shared<Handler>(arguments, std::move(files));
  }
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
