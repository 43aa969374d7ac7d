// remote.http exposes what a URL answers to other components, and asks again every now and then.
#include "base/text.h"
#include "component/component.h"
#include "component/load_stop.h"
#include "component/prepared_exports.h"
#include "components/shared/http_client_arguments.h"
#include "components/shared/shown_url.h"
#include "net/http/client/http_client.h"
#include "net/http/server/http1_head.h"
#include "services/identity.h"
#include "services/stop_either.h"

namespace alloy::remote::http {
namespace {

struct Arguments {
  std::string url;
  Duration poll_frequency = 1min;
  Duration poll_timeout = 10s;
  bool is_secret = false;
  std::string method = "GET";
  std::map<std::string, std::string> headers;
  std::string body;
  HttpClientArguments client;

  static constexpr auto schema() {
    return fields(required<&Arguments::url>("url", "URL to request."),
                  optional<&Arguments::poll_frequency>("poll_frequency",
                                                       "How often to request the configuration."),
                  optional<&Arguments::poll_timeout>("poll_timeout", "Timeout for a request."),
                  optional<&Arguments::is_secret>("is_secret", "Whether the content is a secret."),
                  optional<&Arguments::method>("method", "The HTTP method of the request."),
                  optional<&Arguments::headers>("headers", "Headers of the request."),
                  optional<&Arguments::body>("body", "The body of the request."),
                  block<&Arguments::client>("client", "Settings of the HTTP client."));
  }
  Result<> validate() const {
    if (poll_frequency <= Duration::zero()) return fail("poll_frequency must be greater than 0");
    if (poll_timeout <= Duration::zero()) return fail("poll_timeout must be greater than 0");
    if (poll_timeout >= poll_frequency)
      return fail("poll_timeout must be less than poll_frequency");
    if (!method.empty() && !net::is_token(method))
      return fail(fmt::format("net/http: invalid method {}", quote(method)));
    TRY(net::parse_url(url));
    return {};
  }
};

struct Exports {
  OptionalSecret content;

  static constexpr auto schema() {
    return fields(required<&Exports::content>(
        "content", "Body of the response, without blanks at both ends."));
  }
};

// Responses hold configuration or credentials, so they never need to be this large.
constexpr size_t content_bytes_max = size_t{64} << 20;

class Http final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  using AwaitingComponentWith::AwaitingComponentWith;
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  // The arguments and the HTTP client for requests, which an update replaces together.
  struct Setup {
    Arguments arguments;
    std::unique_ptr<net::HttpClient> client;
  };

  void fill_in(Arguments& arguments) const override { arguments.url = shown_url(arguments.url); }
  static Task<Result<std::string>> ask(std::shared_ptr<const Setup> setup, StopToken stop);
  void publish(const Setup& setup, std::string content);

  std::shared_ptr<const Setup> setup_;
  StopSource updated_;  // Signalled when the arguments change.
};

Task<Result<>> Http::update(Arguments arguments) {
  // import.http calls this function without calling validate() first.
  if (arguments.poll_frequency <= Duration::zero())
    co_return fail("poll_frequency must be greater than 0");
  const auto* identity = options().services.find<Identity>();
  auto setup = std::make_shared<Setup>();
  CO_TRY(setup->client,
         net::HttpClient::create(
             options().executor.any(),
             arguments.client.options(identity != nullptr ? identity->user_agent : "Alloy")));
  setup->arguments = std::move(arguments);
  const auto prepared = take_prepared_exports<Exports>(options().host);
  std::string content = prepared != nullptr ? prepared->content.value : "";
  if (prepared == nullptr) {
    CO_TRY(content, co_await ask(setup, LoadStop::of(options().services)));
  }
  setup_ = setup;
  std::exchange(updated_, StopSource()).request_stop();
  publish(*setup, std::move(content));
  co_return Result<>();
}

Task<Result<std::string>> Http::ask(std::shared_ptr<const Setup> setup, StopToken stop) {
  const Arguments& arguments = setup->arguments;
  net::Request request{.method = arguments.method,
                       .url = arguments.url,
                       .body = arguments.body,
                       .timeout = arguments.poll_timeout,
                       .body_size_max = content_bytes_max,
                       .decoding = net::Decoding::none};
  for (const auto& [name, value] : arguments.headers) {
    // A configured Host header is ignored, because the URL alone determines the host.
    if (!net::equals_ignoring_case(name, "Host")) request.headers.add(name, value);
  }
  auto response = co_await setup->client->fetch(std::move(request), std::move(stop));
  if (!response)
    co_return std::unexpected(std::move(response).error().with_context("performing request"));
  if (response->status != 200)
    co_return fail(fmt::format("unexpected status code {}", response->status_line));
  co_return std::string(trim(response->body));
}

void Http::publish(const Setup& setup, std::string content) {
  set_exports({.content = {std::move(content), setup.arguments.is_secret}});
  report_healthy("polled endpoint");
}

Task<> Http::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const auto setup = setup_;
    // An update has just fetched the content itself, so it restarts the polling period.
    const EitherStop pause(stop, updated_.get_token());
    if (co_await clock().sleep(setup->arguments.poll_frequency, pause.token()) != Wake::elapsed)
      continue;
    auto content = co_await ask(setup, stop);
    if (stop.stop_requested()) co_return;
    if (setup != setup_) continue;
    if (content) {
      publish(*setup, *std::move(content));
      continue;
    }
    const Error error = std::move(content).error();
    report_unhealthy("polling failed: " + error.message());
    logger().error("failed to poll endpoint", {{"err", error}});
  }
}

}  // namespace
}  // namespace alloy::remote::http

namespace alloy {

extern constexpr ComponentType remote_http = {
    .name = "remote.http",
    .doc = "Exports the response of a URL and updates it at an interval.",
    .arguments = &schema_of<remote::http::Arguments>,
    .exports = &schema_of<remote::http::Exports>,
    .create = create<remote::http::Http>,
};

}  // namespace alloy
