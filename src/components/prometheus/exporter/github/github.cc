// prometheus.exporter.github exposes stars, forks, issues and downloads of repositories on GitHub.

#include <fmt/format.h>

#include "base/executor.h"
#include "base/file.h"
#include "base/mutex.h"
#include "base/text.h"
#include "components/prometheus/exporter/github/answers.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "components/shared/clouds/page_tokens.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "services/identity.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_github {
namespace {

constexpr size_t requests_max = 8;          // GitHub wants no more concurrent requests per client.
constexpr Duration token_lifetime = 50min;  // GitHub's tokens are valid for an hour.

struct Arguments {
  std::string api_url = "https://api.github.com";
  std::vector<std::string> repositories;
  std::vector<std::string> organizations;
  std::vector<std::string> users;
  Secret api_token;
  std::string api_token_file;
  std::string github_app_key_path;
  int64_t github_app_id = 0;
  int64_t github_app_installation_id = 0;
  double github_rate_limit = 15'000;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::api_url>("api_url", "URL of GitHub's API."),
        optional<&T::repositories>("repositories", "Repositories, as owner/name."),
        optional<&T::organizations>("organizations",
                                    "Organisations whose repositories are all included."),
        optional<&T::users>("users", "Users whose repositories are all included."),
        optional<&T::api_token>("api_token", "Token for the API."),
        optional<&T::api_token_file>("api_token_file", "Path of a file with the token."),
        optional<&T::github_app_key_path>("github_app_key_path",
                                          "Path of the private key (PEM) of a GitHub App."),
        optional<&T::github_app_id>("github_app_id", "Id of the GitHub App."),
        optional<&T::github_app_installation_id>("github_app_installation_id",
                                                 "Id of its installation."),
        optional<&T::github_rate_limit>(
            "github_rate_limit", "Number of remaining requests at which an App's token is renewed.")
            .ignored("The tokens of an App are renewed in time."));
  }
  bool is_app() const { return github_app_id != 0 || !github_app_key_path.empty(); }
};

struct Page {
  JsonDocument document;
  net::Headers headers;
};

class GitHub final : public MetricsSource {
 public:
  GitHub(Arguments arguments, std::unique_ptr<net::HttpClient> client, const Options& options)
      : arguments_(std::move(arguments)),
        client_(std::move(client)),
        blocking_(options.executor.blocking()),
        problems_(options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Task<Result<Page>> ask(Scrape scrape, std::string url, std::string authorization);
  Task<Result<std::string>> authorization(Scrape scrape);
  Task<Result<std::string>> app_token(Scrape scrape);

  // The subject of a request: a repository, or a list of them.
  struct Subject {
    std::string path;
    std::string name;
    bool is_repository = false;
  };
  Task<> read_subject(Subject subject, Scrape scrape, std::string authorization, Metrics* out);
  Task<Result<>> read_repository(std::string name, Scrape scrape, std::string authorization,
                                 Metrics* out);
  Task<Result<>> read_list(std::string path, Scrape scrape, std::string authorization,
                           Metrics* out);
  // Gives each page of a list to `read`.
  Task<Result<>> read_pages(std::string path, Scrape scrape, std::string authorization,
                            std::function<void(JsonNode)> read);
  Task<Result<>> read_rate(Scrape scrape, std::string authorization, Metrics* out);

  const Arguments arguments_;
  const std::unique_ptr<net::HttpClient> client_;
  const AnyExecutor blocking_;
  Problems problems_;
  Mutex mutex_;
  std::string app_token_ GUARDED_BY(mutex_);
  SteadyTime app_token_until_ GUARDED_BY(mutex_);
};

Task<Result<Page>> GitHub::ask(Scrape scrape, std::string url, std::string authorization) {
  net::Request request;
  request.url = url.starts_with('/') ? arguments_.api_url + url : url;
  request.timeout = scrape.time_left();
  request.headers.set("Accept", "application/vnd.github+json");
  if (!authorization.empty()) request.headers.set("Authorization", authorization);
  CO_TRY(auto response, co_await client_->fetch(std::move(request), scrape.stop));
  if (!response.is_success())
    co_return fail(fmt::format("{} has status {}", url, response.status_line));
  CO_TRY(auto document, JsonDocument::parse(response.body));
  co_return Page{std::move(document), std::move(response.headers)};
}

Task<Result<std::string>> GitHub::app_token(Scrape scrape) {
  {
    const MutexLock lock(mutex_);
    if (app_token_until_ > real_clock().steady()) co_return app_token_;
  }
  CO_TRY(const std::string key, co_await run_blocking(blocking_, [this] {
           return read_file(arguments_.github_app_key_path);
         }));
  const int64_t now = to_unix_milliseconds(real_clock().wall()) / 1000;
  CO_TRY(const std::string proof,
         cloud_tokens::sign_jwt(R"({"alg":"RS256","typ":"JWT"})",
                                fmt::format(R"({{"iat":{},"exp":{},"iss":"{}"}})", now - 60,
                                            now + 540, arguments_.github_app_id),
                                key));
  net::Request request;
  request.method = "POST";
  request.url = fmt::format("{}/app/installations/{}/access_tokens", arguments_.api_url,
                            arguments_.github_app_installation_id);
  request.timeout = scrape.time_left();
  request.headers.set("Authorization", "Bearer " + proof);
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), scrape.stop));
  if (!response.is_success())
    co_return fail("the token of the GitHub App is refused: " + response.status_line);
  CO_TRY(const auto document, JsonDocument::parse(response.body));
  const MutexLock lock(mutex_);
  app_token_ = document.root()["token"].text();
  app_token_until_ = real_clock().steady() + token_lifetime;
  co_return app_token_;
}

Task<Result<std::string>> GitHub::authorization(Scrape scrape) {
  std::string token = arguments_.api_token.value;
  if (!arguments_.api_token_file.empty()) {
    CO_TRY(const std::string text, co_await run_blocking(blocking_, [this] {
             return read_file(arguments_.api_token_file);
           }));
    token = trim(text);
  }
  if (arguments_.is_app()) {
    CO_TRY(token, co_await app_token(std::move(scrape)));
  }
  co_return token.empty() ? "" : "token " + token;
}

Task<Result<>> GitHub::read_repository(std::string name, Scrape scrape, std::string authorization,
                                       Metrics* out) {
  const std::string path = "/repos/" + name;
  CO_TRY(const Page repository, co_await ask(scrape, path, authorization));
  size_t pulls = 0;
  std::function<void(JsonNode)> read = [&](JsonNode page) { pulls += page.elements().size(); };
  CO_TRY(co_await read_pages(path + "/pulls", scrape, authorization, std::move(read)));
  add_repository(repository.document.root(), pulls, *out);
  const size_t slash = name.find('/');
  const std::string owner = name.substr(0, slash);
  const std::string rest = slash == name.npos ? "" : name.substr(slash + 1);
  read = [&](JsonNode page) { add_releases(page, owner, rest, *out); };
  CO_TRY(co_await read_pages(path + "/releases", scrape, authorization, std::move(read)));
  co_return repository.document.check();
}

// Returns the URL of the next page from a Link header, or an empty text on the last page.
std::string next_page(std::string_view link) {
  for (const std::string_view part : split(link, ',')) {
    const size_t open = part.find('<');
    const size_t close = part.find('>');
    if (part.contains("rel=\"next\"") && open != part.npos && close != part.npos && close > open)
      return std::string(part.substr(open + 1, close - open - 1));
  }
  return "";
}

Task<Result<>> GitHub::read_list(std::string path, Scrape scrape, std::string authorization,
                                 Metrics* out) {
  std::function<void(JsonNode)> read = [out](JsonNode page) {
    for (const JsonNode repository : page.elements()) add_repository(repository, 0, *out);
  };
  co_return co_await read_pages(std::move(path), std::move(scrape), std::move(authorization),
                                std::move(read));
}

Task<Result<>> GitHub::read_pages(std::string path, Scrape scrape, std::string authorization,
                                  std::function<void(JsonNode)> read) {
  std::string url = path + "?per_page=100";
  for (PageTokens pages; !url.empty();) {
    CO_TRY(const Page page, co_await ask(scrape, url, authorization));
    read(page.document.root());
    CO_TRY(page.document.check());
    url = next_page(page.headers.get("Link"));
    // Links to other servers aren't followed, so that the token stays with the API.
    if (!url.starts_with(arguments_.api_url)) url.clear();
    CO_TRY(pages.add(url));
  }
  co_return Result<>();
}

Task<Result<>> GitHub::read_rate(Scrape scrape, std::string authorization, Metrics* out) {
  CO_TRY(const Page page, co_await ask(std::move(scrape), "/rate_limit", std::move(authorization)));
  const auto add = [&](std::string_view name, std::string_view header, std::string_view help) {
    if (const auto value = parse_double(page.headers.get(header)))
      out->gauge(name, help, {}, *value);
  };
  add("github_rate_limit", "X-RateLimit-Limit",
      "Number of API queries allowed in a 60 minute window");
  add("github_rate_remaining", "X-RateLimit-Remaining",
      "Number of API queries remaining in the current window");
  add("github_rate_reset", "X-RateLimit-Reset",
      "The time at which the current rate limit window resets in UTC epoch seconds");
  co_return Result<>();
}

Task<> GitHub::read_subject(Subject subject, Scrape scrape, std::string authorization,
                            Metrics* out) {
  const std::string name = subject.path.empty() ? subject.name : subject.path;
  Result<> done;
  if (subject.is_repository) {
    done = co_await read_repository(std::move(subject.name), std::move(scrape),
                                    std::move(authorization), out);
  } else if (!subject.path.empty()) {
    done = co_await read_list(std::move(subject.path), std::move(scrape), std::move(authorization),
                              out);
  } else {
    done = co_await read_rate(std::move(scrape), std::move(authorization), out);
  }
  problems_.note(name, done);
}

Task<Result<>> GitHub::collect(Scrape scrape, Metrics* out) {
  const auto authorized = co_await authorization(scrape);
  problems_.note("the token",
                 authorized ? Result<>() : Result<>(std::unexpected(authorized.error())));
  if (!authorized) co_return Result<>();
  std::vector<Subject> subjects;
  for (const std::string& name : arguments_.repositories)
    subjects.push_back({.path = "", .name = name, .is_repository = true});
  for (const std::string& name : arguments_.organizations)
    subjects.push_back({.path = "/orgs/" + net::escape_path_segment(name) + "/repos"});
  for (const std::string& name : arguments_.users)
    subjects.push_back({.path = "/users/" + net::escape_path_segment(name) + "/repos"});
  subjects.push_back({.name = "the rate limit"});
  co_await run_side_by_side(subjects.size(), requests_max, [&](size_t i) {
    return read_subject(subjects[i], scrape, *authorized, out);
  });
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  if (arguments.is_app() && (!arguments.api_token.empty() || !arguments.api_token_file.empty()))
    return fail("cannot use both token authentication and GitHub App authentication");
  // A wrong path is an error in the configuration. The file itself is read for each scrape.
  if (!arguments.api_token_file.empty()) TRY(read_file(arguments.api_token_file));
  if (arguments.is_app()) {
    if (const auto key = read_file(arguments.github_app_key_path); !key)
      return fail("could not read private key: " + key.error().message());
  }
  TRY(const net::Url url, net::parse_url(arguments.api_url));
  while (arguments.api_url.ends_with('/')) arguments.api_url.pop_back();
  // GitHub refuses requests that don't say who sends them.
  const auto* identity = options.services.find<Identity>();
  TRY(auto client, net::HttpClient::create(
                       options.executor.any(),
                       {.proxy = {.from_environment = true},
                        .user_agent = identity != nullptr ? identity->user_agent : "Alloy"}));
  return Exporter{
      .instance = url.host,
      .source = std::make_shared<GitHub>(std::move(arguments), std::move(client), options),
      .program = "github_exporter"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_github

namespace alloy {

extern constexpr ComponentType prometheus_exporter_github =
    exporter_type<prometheus::exporter_github::Arguments, prometheus::exporter_github::make>(
        "prometheus.exporter.github",
        "Exports the stars, forks, issues and downloads of GitHub repositories.");

}  // namespace alloy
