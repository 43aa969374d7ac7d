// The `http` block: TLS and authentication of the program's HTTP server.
#include <fmt/format.h>

#include "app/service_blocks.h"
#include "app/windows_certificate_filter.h"
#include "base/text.h"
#include "net/tls/tls_context.h"
#include "schema/guards/guard_gaps.h"
#include "schema/guards/guards.h"
#include "values/secret.h"

namespace alloy::app {
namespace {

struct BasicArguments {
  std::string username;
  std::optional<Secret> password;  // nullopt means a deliberately empty password.

  static constexpr auto schema() {
    return fields(
        required<&BasicArguments::username>("username", "The user name that clients must send."),
        required<&BasicArguments::password>("password", "The password that clients must send.")
            .guard());
  }
};

struct FilterArguments {
  std::optional<std::vector<GuardPath>> paths;
  // nullopt means null in the configuration.
  std::optional<bool> authenticate_matching_paths = true;

  static constexpr auto schema() {
    return fields(
        optional<&FilterArguments::paths>("paths", "Prefixes of the paths.").guard(),
        optional<&FilterArguments::authenticate_matching_paths>(
            "authenticate_matching_paths",
            "Whether requests to these paths need credentials, or requests to all others.")
            .guard());
  }
  std::vector<std::string> texts() const {
    std::vector<std::string> all;
    for (const GuardPath& path : paths.value_or(std::vector<GuardPath>())) all.push_back(path.text);
    return all;
  }
  bool has_lost_paths() const { return paths && paths->empty(); }
  // Guessing whether the listed paths are protected or exempt could leave the server open.
  bool is_in_doubt() const { return has_lost_paths() || !authenticate_matching_paths.has_value(); }
};

struct AuthArguments {
  std::optional<BasicArguments> basic;
  std::optional<FilterArguments> filter;

  static constexpr auto schema() {
    return fields(
        block<&AuthArguments::basic>("basic", "Basic authentication."),
        block<&AuthArguments::filter>(
            "filter",
            "Limits authentication to some paths; without it, every path needs credentials."));
  }
};

// Each TLS setting with fixed choices has its own type, so errors point at the bad value.
struct TlsVersionText {
  net::TlsVersion version = net::TlsVersion::unspecified;
  bool operator==(const TlsVersionText&) const = default;
};
struct CipherText {
  std::string name;
  bool operator==(const CipherText&) const = default;
};
struct CurveText {
  std::string name;
  bool operator==(const CurveText&) const = default;
};
struct ClientAuthText {
  // A setting that is null refuses all clients.
  net::ClientAuth policy = net::ClientAuth::refuse_all;
  bool operator==(const ClientAuthText&) const = default;
};

constexpr std::pair<std::string_view, net::TlsVersion> tls_versions[] = {
    {"", net::TlsVersion::unspecified}, {"TLS10", net::TlsVersion::tls10},
    {"TLS11", net::TlsVersion::tls11},  {"TLS12", net::TlsVersion::tls12},
    {"TLS13", net::TlsVersion::tls13},
};

constexpr std::pair<std::string_view, net::ClientAuth> client_auth_types[] = {
    {"NoClientCert", net::ClientAuth::no_client_cert},
    {"RequestClientCert", net::ClientAuth::request_client_cert},
    {"RequireAnyClientCert", net::ClientAuth::require_any_client_cert},
    {"VerifyClientCertIfGiven", net::ClientAuth::verify_client_cert_if_given},
    {"RequireAndVerifyClientCert", net::ClientAuth::require_and_verify_client_cert},
};

template <class Table, class T>
Result<T> find_in(const Table& table, std::string_view text, std::string_view what, T) {
  for (const auto& [name, value] : table)
    if (name == text) return value;
  return fail(fmt::format("unknown {} {}", what, quote(text)), ErrorKind::invalid);
}

template <class Table, class T>
std::string name_in(const Table& table, T wanted) {
  for (const auto& [name, value] : table)
    if (value == wanted) return std::string(name);
  return {};
}

// Returns placeholder TLS options, in which a single setting can be checked.
net::TlsServerOptions probe() { return {.cert_pem = "x", .key_pem = "x"}; }

}  // namespace
}  // namespace alloy::app

namespace alloy {

template <>
struct MemberTraits<app::TlsVersionText> {
  static constexpr std::string_view name = "string";
  static Result<app::TlsVersionText> parse(std::string_view text) {
    TRY(auto version,
        app::find_in(app::tls_versions, text, "TLS version", net::TlsVersion::unspecified));
    return app::TlsVersionText{version};
  }
  static std::string format(const app::TlsVersionText& value) {
    return app::name_in(app::tls_versions, value.version);
  }
};

template <>
struct MemberTraits<app::ClientAuthText> {
  static constexpr std::string_view name = "string";
  static Result<app::ClientAuthText> parse(std::string_view text) {
    TRY(auto policy, app::find_in(app::client_auth_types, text, "client auth type",
                                  net::ClientAuth::no_client_cert));
    return app::ClientAuthText{policy};
  }
  static std::string format(const app::ClientAuthText& value) {
    return app::name_in(app::client_auth_types, value.policy);
  }
};

template <>
struct MemberTraits<app::CipherText> {
  static constexpr std::string_view name = "string";
  static Result<app::CipherText> parse(std::string_view text) {
    auto options = app::probe();
    options.cipher_suites = {std::string(text)};
    TRY(net::validate(options));
    return app::CipherText{std::string(text)};
  }
  static std::string format(const app::CipherText& value) { return value.name; }
};

template <>
struct MemberTraits<app::CurveText> {
  static constexpr std::string_view name = "string";
  static Result<app::CurveText> parse(std::string_view text) {
    auto options = app::probe();
    options.curve_preferences = {std::string(text)};
    TRY(net::validate(options));
    return app::CurveText{std::string(text)};
  }
  static std::string format(const app::CurveText& value) { return value.name; }
};

namespace app {
namespace {

struct TlsArguments {
  std::string cert_pem;
  std::string cert_file;
  Secret key_pem;
  std::string key_file;
  std::optional<std::string> client_ca_pem;
  std::optional<std::string> client_ca_file;
  std::optional<ClientAuthText> client_auth_type;
  std::vector<CipherText> cipher_suites;
  std::vector<CurveText> curve_preferences;
  TlsVersionText min_version;
  TlsVersionText max_version;
  std::optional<WindowsCertificateFilter> windows_certificate_filter;

  static constexpr auto schema() {
    return fields(
        optional<&TlsArguments::cert_pem>("cert_pem", "The certificate, as PEM text."),
        optional<&TlsArguments::cert_file>("cert_file", "Path of the certificate file."),
        optional<&TlsArguments::key_pem>("key_pem", "The private key, as PEM text."),
        optional<&TlsArguments::key_file>("key_file", "Path of the private key file."),
        optional<&TlsArguments::client_ca_pem>(
            "client_ca_pem", "Certificate authorities for client certificates, as PEM text.")
            .guard(),
        optional<&TlsArguments::client_ca_file>(
            "client_ca_file",
            "Path of a file with certificate authorities for client certificates.")
            .guard(),
        optional<&TlsArguments::client_auth_type>(
            "client_auth_type", "Which certificates clients must present; NoClientCert by default.")
            .guard(),
        optional<&TlsArguments::cipher_suites>("cipher_suites", "Cipher suites to offer."),
        optional<&TlsArguments::curve_preferences>("curve_preferences",
                                                   "Elliptic curves to offer."),
        optional<&TlsArguments::min_version>("min_version", "Minimum TLS version."),
        optional<&TlsArguments::max_version>("max_version", "Maximum TLS version."),
        block<&TlsArguments::windows_certificate_filter>(
            "windows_certificate_filter",
            "Selects certificates from the certificate store of Windows."));
  }

  Result<> validate() const {
    if (!windows_certificate_filter) return net::validate(options());
    for (const std::string& text : {cert_pem, cert_file, key_pem.value, key_file,
                                    client_ca_pem.value_or(""), client_ca_file.value_or("")})
      if (!text.empty())
        return fail(
            "cannot specify any key, certificate or CA when using windows certificate filter",
            ErrorKind::invalid);
    return {};
  }

  net::TlsServerOptions options() const {
    net::TlsServerOptions o = {.cert_pem = cert_pem,
                               .cert_file = cert_file,
                               .key_pem = key_pem.value,
                               .key_file = key_file,
                               .client_ca_pem = client_ca_pem.value_or(""),
                               .client_ca_file = client_ca_file.value_or(""),
                               .client_auth = client_auth_type ? client_auth_type->policy
                                                               : net::ClientAuth::no_client_cert,
                               .min_version = min_version.version,
                               .max_version = max_version.version};
    // A client CA that is set but empty must not fall back to the system's CAs.
    if (o.client_auth == net::ClientAuth::require_and_verify_client_cert &&
        (client_ca_pem || client_ca_file) && o.client_ca_pem.empty() && o.client_ca_file.empty())
      o.client_auth = net::ClientAuth::refuse_all;
    for (const auto& cipher : cipher_suites) o.cipher_suites.push_back(cipher.name);
    for (const auto& curve : curve_preferences) o.curve_preferences.push_back(curve.name);
    return o;
  }
};

struct HttpArguments {
  std::optional<TlsArguments> tls;
  std::optional<AuthArguments> auth;

  static constexpr auto schema() {
    return fields(block<&HttpArguments::tls>("tls", "Enables TLS."),
                  block<&HttpArguments::auth>("auth", "Requires clients to authenticate."));
  }
};

// `echo "$UNSET" > file` leaves a newline, which counts as empty.
void clear_newlines(AuthArguments& auth) {
  const auto clear = [](std::string& text) {
    if (trim(text, "\r\n").empty()) text.clear();
  };
  if (auth.basic && auth.basic->password) clear(auth.basic->password->value);
  if (auth.filter && auth.filter->paths)
    std::ranges::for_each(*auth.filter->paths, clear, &GuardPath::text);
}

// A path from a file may end in a newline, and an unset variable may leave two slashes in a row. In
// both cases, the path would protect nothing.
void clean_guarded_path(std::string& path) {
  path = std::string(trim(path));
  const auto repeated =
      std::ranges::unique(path, [](char a, char b) { return a == '/' && b == '/'; });
  path.erase(repeated.begin(), repeated.end());
}

std::optional<HttpAuth> auth_of(const HttpArguments& arguments) {
  if (!arguments.auth || !arguments.auth->basic) return std::nullopt;
  const BasicArguments& basic = *arguments.auth->basic;
  HttpAuth auth{.username = basic.username,
                .password = basic.password.value_or(Secret()).value,
                .allows_empty_password = !basic.password};
  if (const auto& filter = arguments.auth->filter; filter && !filter->is_in_doubt()) {
    auth.paths = filter->texts();
    auth.authenticate_matching_paths = *filter->authenticate_matching_paths;
    // Every path begins with the empty text, which is what a variable gives that isn't set.
    if (!auth.authenticate_matching_paths) std::erase(auth.paths, "");
    if (auth.authenticate_matching_paths) std::ranges::for_each(auth.paths, clean_guarded_path);
  }
  return auth;
}

// Tells whether a block that can't be evaluated has a `client_auth_type` that may verify clients.
bool may_demand_certificates(syntax::Body body) {
  return std::ranges::any_of(body, [](const syntax::Statement* statement) {
    if (const auto* block = syntax::as<syntax::BlockStatement>(*statement))
      return may_demand_certificates(block->body);
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr || attribute->name.name != "client_auth_type") return false;
    const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
    return literal == nullptr || literal->text.contains("RequireAndVerifyClientCert");
  });
}

class HttpBlock final : public runtime::ConfiguredService {
 public:
  HttpBlock(HttpService& http, Logger logger) : http_(http), logger_(std::move(logger)) {}

  std::string_view block_name() const override { return "http"; }
  const Schema* arguments() const override { return &schema_of<HttpArguments>; }

  Result<> check(const void* given) const override {
    const auto& tls = static_cast<const HttpArguments*>(given)->tls;
    if (!tls) return {};
    if (tls->windows_certificate_filter)
      return fail("the Windows Certificate filter is only available on Windows platforms");
    TRY(net::TlsContext::create(tls->options()));
    return {};
  }

  Task<Result<>> configure(std::shared_ptr<const void> given) override {
    HttpArguments arguments = *static_cast<const HttpArguments*>(given.get());
    if (arguments.auth) clear_newlines(*arguments.auth);
    if (arguments.auth && !arguments.auth->basic)
      logger_.warn("auth has no block basic, so it keeps nobody out");
    Result<> secured = check(given.get());
    if (secured) secured = http_.set_tls(arguments.tls.transform(&TlsArguments::options));
    if (!secured) {
      shut_without_tls(arguments);
      co_return secured;
    }
    logger_.info(arguments.tls ? "applying TLS config to HTTP server"
                               : "applying non-TLS config to HTTP server");
    http_.set_auth(auth_of(arguments));
    // Removing `filter` exposes no path, so the check for empty authentication settings skips it.
    if (arguments.auth && arguments.auth->filter) {
      warn_of_moved_paths(*arguments.auth->filter);
      warn_of_empty_paths(*std::exchange(arguments.auth->filter, std::nullopt));
    }
    warn_of_empty_guards(arguments);
    for (const auto& warning : find_removed_guards(schema_of<HttpArguments>, &applied_, &arguments))
      logger_.warn(warning);
    applied_ = arguments;
    const bool knows_nodes = arguments.tls && arguments.tls->options().client_auth ==
                                                  net::ClientAuth::require_and_verify_client_cert;
    using enum HttpService::NodeTrust;
    http_.set_node_trust(arguments.auth && !knows_nodes ? none : as_clients);
    if (arguments.auth && http_.is_clustered() && !knows_nodes) {
      logger_.warn(
          "auth does not cover what nodes of the cluster tell each other: whoever reaches the port "
          "can join; only client_auth_type = \"RequireAndVerifyClientCert\" keeps strangers out");
    }
    http_.open();
    co_return Result<>();
  }

  void refuse_clients(Except except, syntax::Body failed) override {
    distrust_nodes(may_demand_certificates(failed));
    if (except == Except::reloads) return http_.refuse_all_but_reloads();
    http_.set_auth(HttpAuth());
  }

 private:
  // Only certificates guard the routes of the cluster, so these are shut if the settings in force
  // check none, and the failed ones would.
  void distrust_nodes(bool wants_certificates) {
    const bool knows_nodes = applied_.tls && applied_.tls->options().client_auth ==
                                                 net::ClientAuth::require_and_verify_client_cert;
    using enum HttpService::NodeTrust;
    http_.set_node_trust(wants_certificates && !knows_nodes ? refused : none);
  }

  // The server keeps its old TLS settings, but must refuse clients that the new block refuses.
  void shut_without_tls(const HttpArguments& wanted) {
    const HttpArguments only_tls{.tls = wanted.tls};
    const net::ClientAuth policy =
        wanted.tls ? wanted.tls->options().client_auth : net::ClientAuth::no_client_cert;
    const bool is_strict = policy == net::ClientAuth::require_and_verify_client_cert ||
                           policy == net::ClientAuth::refuse_all;
    if (is_strict && has_new_guard(schema_of<HttpArguments>, &applied_, &only_tls)) {
      logger_.warn("client certificates can't be checked, so every request is refused");
      distrust_nodes(true);
      http_.set_auth(HttpAuth());
    } else if (auto auth = auth_of(wanted)) {
      http_.set_auth(std::move(auth));
      if (!is_strict) distrust_nodes(false);
    }
  }

  // An empty client CA only matters if client_auth_type needs a CA and no other is set.
  void warn_of_empty_guards(HttpArguments arguments) const {
    if (arguments.tls && arguments.tls->options().client_auth != net::ClientAuth::refuse_all)
      arguments.tls.reset();
    if (const auto guarded = check_guards(schema_of<HttpArguments>, &arguments); !guarded)
      logger_.warn(guarded.error().message());
  }

  void warn_of_moved_paths(const FilterArguments& filter) const {
    const std::string base = http_.ui_path();
    if (base.empty() || !filter.paths || filter.authenticate_matching_paths != true) return;
    const auto is_listed = [&](const std::string& route) {
      return std::ranges::any_of(
          *filter.paths, [&](const GuardPath& path) { return route.starts_with(path.text); });
    };
    for (const std::string route : {"/api/v0/web/components/", "/api/v1/", "/graphql"}) {
      if (!is_listed(route) || is_listed(base + route)) continue;
      return logger_.warn(
          "auth.filter.paths doesn't guard a route that --server.http.ui-path-prefix has moved",
          {{"route", base + route}});
    }
  }

  void warn_of_empty_paths(const FilterArguments& filter) const {
    if (filter.has_lost_paths())
      logger_.warn("auth.filter.paths is set but empty, so every path needs credentials");
    if (!filter.authenticate_matching_paths.has_value()) {
      logger_.warn(
          "auth.filter.authenticate_matching_paths is null or lacks its variable, so every path "
          "needs credentials");
      return;
    }
    for (const GuardPath& path : filter.paths.value_or(std::vector<GuardPath>())) {
      if (!path.lacks_part) continue;
      logger_.warn("auth.filter.paths has a path that may lack a part, because a value is empty",
                   {{"path", path.text}});
    }
    const std::vector<std::string> paths = filter.texts();
    if (*filter.authenticate_matching_paths && !filter.paths)
      logger_.warn("auth.filter.paths is empty, so no path needs credentials");
    if (*filter.authenticate_matching_paths && contains(paths, ""))
      logger_.warn("auth.filter.paths contains an empty text, so every path needs credentials");
    if (*filter.authenticate_matching_paths) return;
    if (contains(paths, ""))
      logger_.warn("auth.filter.paths contains an empty text, which exempts no path");
    if (contains(paths, "/"))
      logger_.warn("auth.filter.paths exempts \"/\", so no path needs credentials");
  }

  HttpService& http_;
  Logger logger_;
  HttpArguments applied_;
};

}  // namespace

const Schema& http_block_schema() { return schema_of<HttpArguments>; }

std::unique_ptr<runtime::ConfiguredService> make_http_block(HttpService& http, Logger logger) {
  return std::make_unique<HttpBlock>(http, logger.with({{"service", "http"}}));
}

}  // namespace app
}  // namespace alloy
