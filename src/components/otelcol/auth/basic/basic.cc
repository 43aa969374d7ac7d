// otelcol.auth.basic adds a user name and password to outgoing requests, and checks those of
// incoming ones.
#include <atomic>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "component/refuses_clients.h"
#include "components/otelcol/auth/basic/known_users.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/owner_file.h"
#include "text/base64.h"

namespace alloy::otelcol::auth_basic {
namespace {

struct ClientAuth {
  std::string username;
  std::string username_file;
  Secret password;
  std::string password_file;

  static constexpr auto schema() {
    using T = ClientAuth;
    return fields(
        optional<&T::username>("username", "User name."),
        optional<&T::username_file>("username_file", "Path of a file with the user name."),
        optional<&T::password>("password", "Password."),
        optional<&T::password_file>("password_file", "Path of a file with the password."));
  }
  bool operator==(const ClientAuth&) const = default;
};

struct Htpasswd {
  std::string file;
  std::string inline_text;

  static constexpr auto schema() {
    using T = Htpasswd;
    return fields(
        optional<&T::file>("file", "Path of an htpasswd file."),
        optional<&T::inline_text>("inline", "Lines in the format of an htpasswd file.").hidden());
  }
  bool operator==(const Htpasswd&) const = default;
};

struct Arguments {
  std::string username;
  Secret password;
  std::optional<ClientAuth> client_auth;
  std::optional<Htpasswd> htpasswd;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::username>("username", "User name, for clients and servers."),
        optional<&T::password>("password", "Password, for clients and servers."),
        block<&T::client_auth>("client_auth", "Credentials for clients, optionally from files."),
        block<&T::htpasswd>("htpasswd", "Users that servers accept."),
        block<&T::debug_metrics>("debug_metrics", "Settings for the component's own metrics.")
            .ignored("This component has no metrics."));
  }
  Result<> validate() const {
    const bool has_pair = !username.empty() && !password.value.empty();
    const bool has_users = htpasswd && (!htpasswd->file.empty() || !htpasswd->inline_text.empty());
    if (has_pair || client_auth || has_users) return {};
    return fail("no credential source provided", ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;
};

Result<std::string> content_of(const std::string& path) {
  TRY(const std::string content, read_file(path));
  return std::string(trim(content));
}

Result<Login> login_in(const net::Headers& headers) {
  constexpr std::string_view scheme = "Basic ";
  const std::string_view given = headers.get("Authorization");
  if (given.empty()) return fail("no basic auth provided");
  if (!net::equals_ignoring_case(given.substr(0, scheme.size()), scheme)) {
    return fail("invalid authorization scheme: not Basic");
  }
  const auto pair = decode_base64(given.substr(scheme.size()), Base64Alphabet::standard);
  const size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos) return fail("invalid format of authorization header");
  return Login{.username = pair->substr(0, colon), .password = pair->substr(colon + 1)};
}

KnownUsers::Sources users_in(const Arguments& arguments) {
  const Htpasswd htpasswd = arguments.htpasswd.value_or(Htpasswd());
  return {.login = {.username = arguments.username, .password = arguments.password.value},
          .file = htpasswd.file,
          .lines = htpasswd.inline_text};
}

class Handler final : public AuthHandler {
 public:
  Handler(Arguments arguments, std::optional<OwnerFile> user_file, Executor& executor,
          std::shared_ptr<const Current<KnownUsers>> users)
      : arguments_(std::move(arguments)),
        user_file_(std::move(user_file)),
        users_(std::move(users)),
        executor_(executor) {}

  bool serves_clients() const override {
    return arguments_.client_auth.has_value() || !arguments_.username.empty();
  }
  bool serves_servers() const override {
    return arguments_.htpasswd.has_value() || !arguments_.username.empty();
  }
  bool needs_transport_security() const override { return true; }

  void identify(outgoing::DestinationIdentity& destination) const override {
    const auto& client = arguments_.client_auth;
    if (user_file_) return user_file_->identify(destination);
    destination.add_account(client ? client->username : arguments_.username);
  }

  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest, StopToken) override {
    std::string username = arguments_.username;
    std::string password = arguments_.password.value;
    if (const auto& client = arguments_.client_auth) {
      username = client->username;
      password = client->password.value;
      // Files are read each time: credentials change while the program runs.
      if (user_file_) {
        CO_TRY(username, user_file_->read());
      }
      if (!client->password_file.empty()) {
        CO_TRY(password, content_of(client->password_file));
      }
    }
    headers.set("Authorization",
                "Basic " + encode_base64(username + ":" + password, Base64Alphabet::standard));
    co_return Result<>();
  }

  Result<Attributes> authenticate(const net::Headers& headers) const override {
    TRY(const Login login, login_in(headers));
    const auto users = users_->get();
    if (users == nullptr || !users->check(login)) return fail("invalid credentials");
    return Attributes{{"username", login.username},
                      {"raw", std::string(headers.get("Authorization"))}};
  }

  bool is_slow_to_authenticate(const net::Headers& headers) const override {
    const auto login = login_in(headers);
    const auto users = users_->get();
    return login && users != nullptr && !users->check_quickly(*login).has_value();
  }

  // Hashes are computed one after the other, so that wrong passwords take at most one core.
  Task<Result<Attributes>> authenticate_slowly(net::Headers headers) const override {
    constexpr size_t waiting_max = 256;
    // After a longer wait the client has likely left, and a stop of the program waits too.
    const SteadyTime deadline = real_clock().steady() + std::chrono::seconds(5);
    Result<Attributes> known =
        fail("too many passwords are waiting to be checked", ErrorKind::full);
    if (++waiting_ <= waiting_max) {
      std::call_once(has_strand_,
                     [this] { strand_ = boost::asio::make_strand(executor_.blocking()); });
      known = co_await run_blocking(strand_, [&] {
        const bool is_late = real_clock().steady() > deadline && is_slow_to_authenticate(headers);
        return is_late ? known : authenticate(headers);
      });
    }
    --waiting_;
    co_return known;
  }

 private:
  const Arguments arguments_;
  const std::optional<OwnerFile> user_file_;
  const std::shared_ptr<const Current<KnownUsers>> users_;
  Executor& executor_;
  mutable std::once_flag has_strand_;  // Asking for the blocking pool starts its threads.
  mutable AnyExecutor strand_;
  mutable std::atomic<size_t> waiting_ = 0;
};

class Basic final : public AuthComponent<Arguments>, public AuthenticatorOf<KnownUsers> {
 public:
  using AuthComponent::AuthComponent;

 private:
  Result<AuthHandlerPointer> make_handler(const Arguments& arguments) override {
    if (arguments.htpasswd && !arguments.htpasswd->file.empty()) {
      TRY(read_file(arguments.htpasswd->file));
    }
    if (arguments.htpasswd && !arguments.username.empty() && arguments.password.empty())
      logger().warn("password is empty, so servers refuse this user",
                    {{"user", arguments.username}});
    std::optional<OwnerFile> user_file;
    if (arguments.client_auth && !arguments.client_auth->username_file.empty())
      user_file = watch({arguments.client_auth->username_file});
    return std::make_shared<Handler>(arguments, std::move(user_file), options().executor,
                                     accepted());
  }
  void accept_clients(const Arguments& arguments) override {
    accept(std::make_shared<KnownUsers>(users_in(arguments), logger()));
  }
};

}  // namespace
}  // namespace alloy::otelcol::auth_basic

namespace alloy {

extern constexpr ComponentType otelcol_auth_basic = {
    .name = "otelcol.auth.basic",
    .doc = "Authenticates with a user name and password.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::auth_basic::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_basic::Basic>,
};

}  // namespace alloy
