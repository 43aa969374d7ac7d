// otelcol.auth.bearer gives clients a token, and asks it of the clients of servers.
#include <algorithm>

#include "base/text.h"
#include "component/refuses_clients.h"
#include "components/otelcol/shared/auth.h"
#include "components/otelcol/shared/consumer.h"
#include "services/http/basic_auth.h"

namespace alloy::otelcol::auth_bearer {
namespace {

struct Arguments {
  std::string scheme = "Bearer";
  Secret token;
  std::vector<Secret> other_tokens;
  std::string header = "Authorization";
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::scheme>("scheme", "Scheme in front of the token."),
        required<&T::token>("token", "The token."),
        optional<&T::other_tokens>("other_tokens",
                                   "Further tokens that servers accept. Empty ones don't count.")
            .ours(),
        optional<&T::header>("header", "Header that contains the token."),
        block<&T::debug_metrics>("debug_metrics", "Settings for the component's own metrics.")
            .ignored("This component has no metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

std::string with_scheme(const Arguments& arguments, std::string_view token) {
  return (arguments.scheme.empty() ? "" : arguments.scheme + " ") + std::string(token);
}

// No header can have a line break, so such a text is a file with one token on each line.
std::vector<std::string_view> tokens_in(std::string_view text) {
  if (!text.contains('\n')) return {text};
  std::vector<std::string_view> tokens;
  for (const std::string_view line : split(text, '\n'))
    if (!trim(line).empty() && !trim(line).starts_with('#')) tokens.push_back(trim(line));
  if (tokens.empty()) tokens.emplace_back();
  return tokens;
}

struct Accepted {
  explicit Accepted(const Arguments& arguments) : header(arguments.header) {
    std::vector<std::string_view> tokens = tokens_in(arguments.token.value);
    for (const Secret& token : arguments.other_tokens) tokens.emplace_back(token.value);
    for (const std::string_view token : tokens)
      if (!token.empty()) values.push_back(with_scheme(arguments, token));
  }

  std::string header;
  std::vector<std::string> values;
};

class Handler final : public AuthHandler {
 public:
  Handler(const Arguments& arguments, std::shared_ptr<const Current<Accepted>> accepted)
      : header_(arguments.header),
        identity_(with_scheme(arguments, arguments.token.value)),
        value_(with_scheme(arguments, tokens_in(arguments.token.value).front())),
        accepted_(std::move(accepted)) {}

  bool serves_clients() const override { return true; }
  bool serves_servers() const override { return true; }
  bool needs_transport_security() const override { return true; }

  void identify(outgoing::DestinationIdentity& destination) const override {
    destination.add_secret(identity_);
  }
  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest, StopToken) override {
    headers.set(header_, value_);
    co_return Result<>();
  }
  Result<Attributes> authenticate(const net::Headers& headers) const override {
    const auto accepted = accepted_->get();
    if (accepted == nullptr) return fail("the server's new token can't be applied");
    const std::string_view given = headers.get(accepted->header);
    if (given.empty()) return fail("missing or empty authorization header: " + accepted->header);
    if (accepted->values.empty())
      return fail("the server's token is empty, so every client is refused");
    const auto is_given = [&](const std::string& each) {
      return equal_in_constant_time(given, each);
    };
    if (std::ranges::none_of(accepted->values, is_given))
      return fail("scheme or token does not match");
    return Attributes{{"raw", std::string(given)}};
  }

 private:
  const std::string header_;
  const std::string identity_;  // The whole token text identifies a backlog's destination.
  const std::string value_;
  const std::shared_ptr<const Current<Accepted>> accepted_;
};

class Bearer final : public ComponentWith<Arguments, AuthExports>,
                     public AuthenticatorOf<Accepted> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments arguments) override {
    const auto tokens = std::make_shared<const Accepted>(arguments);
    if (tokens->values.empty()) logger().warn("token is empty, so servers refuse every client");
    accept(tokens);
    set_exports({.handler = std::make_shared<Handler>(arguments, accepted())});
    return {};
  }
  bool has_only_empty_credentials() const override {
    const auto tokens = accepted()->get();
    return tokens != nullptr && tokens->values.empty();
  }
};

}  // namespace
}  // namespace alloy::otelcol::auth_bearer

namespace alloy {

extern constexpr ComponentType otelcol_auth_bearer = {
    .name = "otelcol.auth.bearer",
    .doc = "Authenticates with a token.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::auth_bearer::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_bearer::Bearer>,
};

}  // namespace alloy
