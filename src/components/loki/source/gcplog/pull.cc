#include "components/loki/source/gcplog/pull.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/system/environment.h"
#include "base/text.h"
#include "components/shared/cloud_tokens/google.h"
#include "services/identity.h"
#include "text/base64.h"
#include "text/json_document.h"
#include "text/url_escape.h"

namespace alloy::loki::source_gcplog {
namespace {

constexpr std::string_view scope = "https://www.googleapis.com/auth/pubsub";
// The service answers an empty pull after less than this.
constexpr Duration pull_timeout = 120s;
constexpr Duration ask_timeout = 30s;
// Pub/Sub may redeliver messages that aren't acknowledged within ten seconds of a pull, so the
// deadline is extended while the receivers are full.
constexpr Duration first_extension_after = 4s;
constexpr Duration extension_interval = 20s;
constexpr int deadline_seconds = 60;
// Acknowledgements are retried even at shutdown, or the messages would come twice.
constexpr int acknowledge_attempts = 3;
constexpr Duration acknowledge_timeout = 5s;
constexpr Duration pause_min = 1s;
constexpr Duration pause_max = 10s;
constexpr int64_t messages_at_once_max = 1000;

std::string ids_json(const std::vector<std::string>& ids) {
  std::string json = "[";
  for (const std::string& id : ids) {
    if (json.size() > 1) json += ',';
    append_json_string(json, id);
  }
  return json + "]";
}

}  // namespace

Puller::Puller(const Options& options, Subscription subscription, EntryOptions entries,
               std::shared_ptr<Forwarder> forwarder)
    : executor_(options.executor),
      clock_(options.clock),
      logger_(options.logger),
      subscription_(std::move(subscription)),
      entry_options_(std::move(entries)),
      forwarder_(std::move(forwarder)),
      store_(options.services.get<SeriesStore>()),
      entries_(options.metrics.counter("loki_source_gcplog_pull_entries_total",
                                       "Number of entries received by the gcplog target",
                                       flow::in(flow::logs), {{"project", subscription_.project}})),
      errors_(options.metrics.counter("loki_source_gcplog_pull_parsing_errors_total",
                                      "Total number of parsing errors while receiving gcplog "
                                      "messages",
                                      {{"project", subscription_.project}})),
      malformed_(options.metrics.counter("loki_source_gcplog_pull_malformed_entries_total",
                                         "Messages that were no log entries, and were dropped.",
                                         flow::lost(flow::logs, "malformed"),
                                         {{"project", subscription_.project}})),
      last_success_(options.metrics.gauge(
          "loki_source_gcplog_pull_last_success_scrape",
          "Timestamp of target's last successful poll",
          {{"project", subscription_.project}, {"target", subscription_.name}})) {}

Result<std::shared_ptr<Puller>> Puller::create(const Options& options, Subscription subscription,
                                               EntryOptions entries,
                                               std::shared_ptr<Forwarder> forwarder) {
  std::shared_ptr<Puller> puller(
      new Puller(options, std::move(subscription), std::move(entries), std::move(forwarder)));
  const std::string emulator = environment("PUBSUB_EMULATOR_HOST");
  const std::string& name = puller->subscription_.name;
  puller->url_ = fmt::format(
      "{}/v1/{}", emulator.empty() ? "https://pubsub.googleapis.com" : "http://" + emulator,
      name.starts_with("projects/")
          ? name
          : fmt::format("projects/{}/subscriptions/{}", puller->subscription_.project, name));
  const auto* identity = options.services.find<Identity>();
  net::HttpClientOptions client;
  if (identity != nullptr) client.user_agent = identity->user_agent;
  client.proxy.from_environment = true;
  TRY(puller->client_, net::HttpClient::create(options.executor.any(), client));
  if (emulator.empty()) {
    TRY(auto cloud_context,
        clouds::make_context(options.executor, options.clock, std::move(client)));
    puller->tokens_ = cloud_tokens::google_tokens(std::move(cloud_context), "", std::string(scope));
  }
  return puller;
}

Task<Result<std::string>> Puller::ask(std::string operation, std::string body, StopToken stop) {
  net::Request request{.method = "POST",
                       .url = fmt::format("{}:{}", url_, operation),
                       .headers = {{"Content-Type", "application/json"}},
                       .body = body,
                       .timeout = operation == "pull"          ? pull_timeout
                                  : operation == "acknowledge" ? acknowledge_timeout
                                                               : ask_timeout};
  if (tokens_) {
    CO_TRY(auto token, co_await cloud_tokens::TokenSource::get(tokens_, stop));
    request.headers.set("Authorization", std::move(token.authorization));
  }
  CO_TRY(auto answer, co_await client_->fetch(std::move(request), std::move(stop)));
  if (!answer.is_success())
    co_return fail(fmt::format("{}: {}: {}", operation, answer.status_line,
                               std::string_view(answer.body).substr(0, 500)));
  co_return std::move(answer.body);
}

int64_t Puller::messages_at_once() const {
  const int64_t fitting = subscription_.bytes_max / std::max<int64_t>(message_bytes_, 1);
  return std::clamp<int64_t>(std::min(fitting, subscription_.messages_max), 1,
                             messages_at_once_max);
}

Task<Result<std::shared_ptr<Puller::Batch>>> Puller::pull(StopToken stop) {
  auto body = co_await ask("pull", fmt::format(R"({{"maxMessages":{}}})", messages_at_once()),
                           std::move(stop));
  if (!body && body.error().kind() == ErrorKind::timeout) co_return std::make_shared<Batch>();
  if (!body) co_return std::unexpected(std::move(body).error());
  CO_TRY(const auto document, JsonDocument::parse(*body));
  std::vector<std::pair<std::string, std::string>> messages;
  for (const JsonNode received : document.root()["receivedMessages"].elements())
    messages.emplace_back(received["ackId"].text(), received["message"]["data"].text());
  CO_TRY(document.check());
  if (!messages.empty()) message_bytes_ = static_cast<int64_t>(body->size() / messages.size());
  last_success_.set(static_cast<double>(to_unix_milliseconds(clock_.wall())) / 1e3);
  co_return read(messages);
}

// Invalid messages are acknowledged as well, because Pub/Sub would repeat them for ever.
std::shared_ptr<Puller::Batch> Puller::read(
    const std::vector<std::pair<std::string, std::string>>& messages) {
  auto batch = std::make_shared<Batch>();
  const int64_t now = clock_.wall().time_since_epoch().count();
  for (const auto& [id, data] : messages) {
    batch->acknowledgements.push_back(id);
    LabelBuilder labels;
    const auto text = decode_base64(data, Base64Alphabet::standard);
    const auto added =
        text ? add_log_entry(*text, labels, entry_options_, store_, now, batch->builder)
             : std::unexpected(text.error());
    if (added) continue;
    ++batch->refused;
    logger_.error("could not parse log entry", {{"error", added.error()}});
  }
  return batch;
}

Task<Result<>> Puller::hand_on(std::shared_ptr<Batch> batch, StopToken stop) {
  const std::string ids = ids_json(batch->acknowledgements);
  StopSource is_delivered;
  TaskGroup tasks(executor_.any());
  tasks.spawn(extend(ids, is_delivered.get_token()));
  const auto delivered = co_await Forwarder::deliver(forwarder_, batch->builder.entries(), batch,
                                                     Duration::max(), stop);
  is_delivered.request_stop();
  co_await tasks.join();
  if (!delivered) co_return delivered;
  entries_.add(static_cast<double>(batch->builder.entries().size()));
  errors_.add(static_cast<double>(batch->refused));
  malformed_.add(static_cast<double>(batch->refused));
  co_return co_await acknowledge(ids);
}

// Repeatedly extends the deadline of messages until it is asked to stop.
Task<> Puller::extend(std::string ids, StopToken stop) {
  const std::string body =
      fmt::format(R"({{"ackIds":{},"ackDeadlineSeconds":{}}})", ids, deadline_seconds);
  Duration pause = first_extension_after;
  while (co_await clock_.sleep(pause, stop) != Wake::stopped) {
    const auto extended = co_await ask("modifyAckDeadline", body, stop);
    pause = extended ? extension_interval : first_extension_after;
    if (!extended && !stop.stop_requested()) {
      logger_.warn("messages may come twice: could not ask for more time",
                   {{"error", extended.error()}});
    }
  }
}

Task<Result<>> Puller::acknowledge(std::string ids) {
  const std::string body = fmt::format(R"({{"ackIds":{}}})", ids);
  for (int attempt = 1;; ++attempt) {
    const auto acknowledged = co_await ask("acknowledge", body, StopToken());
    if (acknowledged) co_return Result<>();
    if (attempt == acknowledge_attempts) co_return std::unexpected(acknowledged.error());
  }
}

Task<> Puller::run(std::shared_ptr<Puller> self, StopToken stop) {
  Backoff backoff(pause_min, pause_max);
  while (!stop.stop_requested()) {
    auto pulled = co_await self->pull(stop);
    Result<> done;
    if (!pulled) {
      done = std::unexpected(pulled.error());
    } else if (!(*pulled)->acknowledgements.empty()) {
      done = co_await self->hand_on(*pulled, stop);
    }
    if (stop.stop_requested()) break;
    if (done) {
      backoff.reset();
      continue;
    }
    self->logger_.error("failed to receive pubsub messages", {{"error", done.error()}});
    self->errors_.add(1);
    co_await self->clock_.sleep(backoff.next(), stop);
  }
}

}  // namespace alloy::loki::source_gcplog
