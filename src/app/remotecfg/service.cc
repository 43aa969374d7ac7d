#include "app/remotecfg/service.h"

#include <bit>
#include <fcntl.h>
#include <filesystem>
#include <random>

#include <fmt/format.h>

#include "app/output/masked_source.h"
#include "app/service_blocks.h"
#include "base/file.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "component/load_stop.h"
#include "schema/json.h"
#include "text/digest.h"

namespace alloy::app::remotecfg {
namespace {

constexpr Duration poll_frequency_min = 10s;
constexpr int64_t jitter_milliseconds = 100;
// Each retry interrupts the running configuration, so the pause grows up to this limit.
constexpr Duration retry_pause_max = 1h;
constexpr Duration unload_wait_max = 30s;
// The file with this suffix has one byte per unfinished load of the cached configuration.
constexpr const char* loading_suffix = ".loading";
constexpr size_t unfinished_loads_max = 2;
constexpr std::string_view hash_name = "remotecfg_hash";
constexpr std::string_view refused_name = "remotecfg_refused_hash";

// Returns the 32-bit FNV-1 hash as 8 digits, Grafana Alloy's id for contents and cache files.
std::string short_hash(std::string_view bytes) {
  uint32_t hash = 0x811c9dc5;
  for (const char byte : bytes) {
    hash *= 0x01000193;
    hash ^= static_cast<unsigned char>(byte);
  }
  return fmt::format("{:08x}", hash);
}

Result<> write_cache(const std::string& path, std::string_view content) {
  TRY(make_private_folder(std::filesystem::path(path).parent_path()));
  return replace_private_file(path, content);
}

int64_t pause_polls_max(Duration poll_frequency) {
  return std::max<int64_t>(1, retry_pause_max / poll_frequency);
}

Duration with_jitter(Duration duration) {
  thread_local std::minstd_rand random{std::random_device()()};
  std::uniform_int_distribution<int64_t> distance(-jitter_milliseconds, jitter_milliseconds);
  return duration + std::chrono::milliseconds(distance(random));
}

}  // namespace

Result<> Arguments::validate() {
  if (poll_frequency < poll_frequency_min)
    return fail(fmt::format("poll_frequency must be at least {}, got {}",
                            quote(format_duration(poll_frequency_min)),
                            quote(format_duration(poll_frequency))),
                ErrorKind::invalid);
  for (const auto& [key, value] : attributes)
    if (key == "collector" || key.starts_with("collector."))
      return fail("\"collector\" is a reserved namespace for remotecfg attribute keys",
                  ErrorKind::invalid);
  return http.validate();
}

Service::Metrics::Metrics(MetricRegistry& r)
    : registry(r),
      successful(r.gauge("remotecfg_last_load_successful", "Whether the last load succeeded.")),
      not_modified(r.gauge("remotecfg_last_load_not_modified",
                           "Whether the server had nothing new at the last load.")),
      success_time(
          r.gauge("remotecfg_last_load_success_timestamp_seconds", "When a load last succeeded.")),
      failures(r.counter("remotecfg_load_failures_total", "Configurations that did not come.")),
      attempts(r.counter("remotecfg_load_attempts_total", "Configurations that were asked for.")),
      request_seconds(r.histogram("remotecfg_request_duration_seconds",
                                  "How long the server takes.", default_buckets())) {
  set_hash("");
}

void Service::Metrics::clear_hash() {
  if (hash) registry.remove(hash_name, {{"hash", *hash}});
  hash.reset();
}

void Service::Metrics::set_hash(std::string new_hash) {
  clear_hash();
  registry.gauge(hash_name, "The configuration that was last loaded.", {{"hash", new_hash}}).set(1);
  hash = std::move(new_hash);
}

void Service::Metrics::set_refused(std::string new_hash) {
  if (!refused_hash.empty()) registry.remove(refused_name, {{"hash", refused_hash}});
  refused_hash = std::move(new_hash);
  if (refused_hash.empty()) return;
  registry
      .gauge(refused_name, "The configuration that was refused in favour of the former one.",
             {{"hash", refused_hash}})
      .set(1);
}

Service::Service(ServiceOptions options)
    : options_(std::move(options)), metrics_(options_.metrics) {}

Result<std::shared_ptr<Service::Connection>> Service::connect(const Arguments& arguments) {
  const auto& identity = options_.services.get<Identity>();
  Collector collector{.id = arguments.id.empty() ? identity.uid : arguments.id,
                      .name = arguments.name,
                      .attributes = arguments.attributes};
  collector.attributes["collector.os"] = "linux";
  collector.attributes["collector.version"] = identity.version;
  TRY(auto http, net::HttpClient::create(options_.executor.any(),
                                         arguments.http.options(identity.user_agent)));
  auto connection = std::make_shared<Connection>(
      std::move(collector), Client(std::move(http), arguments.url, metrics_.request_seconds));
  connection->url = arguments.url;
  connection->poll_frequency = arguments.poll_frequency;
  const auto last = current();
  const bool goes_on =
      last && last->url == arguments.url && last->collector.id == connection->collector.id;
  connection->conversation = goes_on ? last->conversation : std::make_shared<Conversation>();
  // Each set of arguments has its own cache file, since it may select another configuration.
  TRY(const auto key, body_json(arguments));
  const std::filesystem::path storage = options_.storage_path;
  connection->cache_path = storage / "remotecfg" / short_hash(arguments.id + key);
  return connection;
}

Task<Result<>> Service::configure(std::shared_ptr<const void> given) {
  const auto& arguments = *static_cast<const Arguments*>(given.get());
  std::shared_ptr<Connection> connection;
  if (!arguments.url.empty()) {
    CO_TRY(connection, connect(arguments));
    const auto registered = co_await connection->client.register_collector(
        connection->collector, LoadStop::of(options_.services));
    std::error_code ignored;
    if (!registered && !std::filesystem::exists(connection->cache_path, ignored))
      co_return std::unexpected(registered.error());
    if (!registered)
      options_.logger.error("failed to register the collector, using the cached configuration",
                            {{"err", registered.error()}});
    connection->is_registered = registered.has_value();
  }
  const bool frees_ports = !ports_freed_by(&arguments).empty();
  // An earlier wait may have ended before its notification.
  if (frees_ports) co_await unloaded_.wait({}, 0s);
  {
    MutexLock lock(mutex_);
    connection_.swap(connection);
  }
  if (connection != nullptr && connection->url != arguments.url)
    connection->abandoned.request_stop();
  changed_.notify();
  if (frees_ports) co_await unloaded_.wait(LoadStop::of(options_.services), unload_wait_max);
  co_return Result<>();
}

// A trial run isn't made, because it would register the collector with the server.
std::string_view Service::doubt_about(const void* arguments) const {
  if (static_cast<const Arguments*>(arguments)->url.empty()) return {};
  return "not tried; the reload may fail if its server can't be asked";
}

std::set<std::string> Service::ports_freed_by(const void* arguments) const {
  if (!static_cast<const Arguments*>(arguments)->url.empty()) return {};
  return options_.controller.ports();
}

std::shared_ptr<Service::Connection> Service::current() {
  MutexLock lock(mutex_);
  return connection_;
}

Task<> Service::run(StopToken stop) {
  while (!stop.stop_requested()) {
    if (auto connection = current()) {
      const std::stop_callback at_stop(stop, [&] { connection->abandoned.request_stop(); });
      co_await follow(connection, connection->abandoned.get_token());
      if (stop.stop_requested())
        (void)co_await connection->client.unregister_collector(connection->collector, StopToken());
    } else {
      const bool has_ports = !options_.controller.ports().empty();
      co_await unload();
      if (has_ports) unloaded_.notify();
      co_await changed_.wait(stop);
    }
  }
}

// Talks with the server until there are new arguments.
Task<> Service::follow(std::shared_ptr<Connection> connection, StopToken stop) {
  if (connection != current()) co_return;
  co_await begin(connection, stop);
  while (connection == current() && !stop.stop_requested()) {
    if (co_await changed_.wait(stop, with_jitter(connection->poll_frequency)) == Wake::elapsed)
      co_await poll(connection, stop);
  }
}

Task<> Service::begin(std::shared_ptr<Connection> connection, StopToken stop) {
  // The hash metric is cleared while it is unknown which configuration will run.
  if (!is_loaded_) metrics_.clear_hash();
  metrics_.attempts.add();
  auto answer = co_await ask(connection, stop);
  if (stop.stop_requested()) co_return;
  if (answer) {
    co_await use_answer(connection, *std::move(answer));
  } else {
    note_failure(*connection, answer.error());
    options_.logger.error("failed to fetch remote config, falling back to cache",
                          {{"err", answer.error()}});
    const std::string former = loaded_;
    co_await use_cache(connection);
    // The cache for the new arguments may be older than what the server believes is applied.
    if (loaded_ != former) {
      connection->conversation->hash.clear();
      connection->conversation->received.clear();
    }
  }
  // New arguments have no cache yet, and the server may offer nothing that loads.
  if (std::error_code ignored;
      is_loaded_ && !std::filesystem::exists(connection->cache_path, ignored))
    keep(*connection);
  co_await report(connection, stop);
  // Grafana Alloy also registers again at its start, after the first poll.
  if (!std::exchange(has_begun_, true)) co_await register_again(connection, stop);
}

Task<> Service::register_again(std::shared_ptr<Connection> connection, StopToken stop) {
  const auto registered =
      co_await connection->client.register_collector(connection->collector, stop);
  if (registered) connection->is_registered = true;
}

Task<> Service::poll(std::shared_ptr<Connection> connection, StopToken stop) {
  // The server may have been down when the program began.
  if (!connection->is_registered) co_await register_again(connection, stop);
  metrics_.attempts.add();
  auto answer = co_await ask(connection, stop);
  if (stop.stop_requested()) co_return;
  if (answer) {
    co_await use_answer(connection, *std::move(answer));
  } else {
    note_failure(*connection, answer.error());
    options_.logger.error("failed to fetch remote config, continuing with current config",
                          {{"err", answer.error()}});
    std::error_code ignored;
    if (!is_loaded_ && std::filesystem::exists(connection->cache_path, ignored))
      co_await use_cache(connection);
  }
  co_await report(connection, stop);
}

void Service::note_failure(Connection& connection, const Error& error) {
  metrics_.failures.add();
  metrics_.successful.set(0);
  connection.conversation->status = {Status::failed, error.message()};
}

// Polls the server once. The status and the configuration are only sent if they have changed.
Task<Result<ConfigAnswer>> Service::ask(std::shared_ptr<Connection> connection, StopToken stop) {
  const std::shared_ptr<Conversation> c = connection->conversation;
  ConfigRequest request{.hash = c->hash};
  if (c->sent_status != c->status) request.status = c->status;
  if (c->sent_config != loaded_) request.effective_config = loaded_;
  auto answer =
      co_await connection->client.get_config(connection->collector, std::move(request), stop);
  if (!answer) {
    c->sent_status.reset();
    c->sent_config.clear();
    co_return answer;
  }
  c->sent_status = c->status;
  c->sent_config = loaded_;
  co_return answer;
}

// Reports the load's status to the server if it has changed. The answer is ignored; the next poll
// gets it again, since it still sends the hash of the configuration in use.
Task<> Service::report(std::shared_ptr<Connection> connection, StopToken stop) {
  const Conversation& conversation = *connection->conversation;
  if (conversation.sent_status == conversation.status && conversation.sent_config == loaded_)
    co_return;
  (void)co_await ask(connection, stop);
}

Task<> Service::use_answer(std::shared_ptr<Connection> connection, ConfigAnswer answer) {
  Conversation& conversation = *connection->conversation;
  metrics_.not_modified.set(answer.not_modified ? 1 : 0);
  if (answer.not_modified) co_return co_await go_on(std::move(connection));
  if (!answer.hash.empty()) conversation.hash = answer.hash;
  const auto now = std::chrono::duration<double>(real_clock().wall().time_since_epoch());
  metrics_.success_time.set(now.count());
  std::string received = sha256_hex(answer.content);
  const bool is_old = conversation.received == received;
  conversation.received = std::move(received);
  if (is_old) co_return co_await go_on(std::move(connection));
  conversation.postponed.reset();
  metrics_.set_refused("");
  // After a restart, the last good configuration must run first, so that it can be kept if the new
  // one fails. Otherwise a bad configuration would get at its queues.
  std::error_code ignored;
  if (options_.keeps_on_failure && !is_loaded_ &&
      std::filesystem::exists(connection->cache_path, ignored))
    co_await use_cache(connection);
  if (is_loaded_ && answer.content == loaded_) co_return confirm(*connection);
  co_await use(std::move(connection), std::move(answer.content));
}

// The server has nothing new.
Task<> Service::go_on(std::shared_ptr<Connection> connection) {
  // The cached configuration is retried, since it may only have failed for a missing file.
  if (std::error_code ignored;
      !is_loaded_ && std::filesystem::exists(connection->cache_path, ignored)) {
    const uint64_t polls = ++connection->idle_polls;
    if (std::has_single_bit(polls) || polls % pause_polls_max(connection->poll_frequency) == 0)
      co_await use_cache(connection);
  }
  std::optional<Postponed>& postponed = connection->conversation->postponed;
  if (!postponed || --postponed->polls_left > 0) co_return confirm(*connection);
  co_await use(connection, postponed->content);
}

Task<> Service::use(std::shared_ptr<Connection> connection, std::string content) {
  Conversation& conversation = *connection->conversation;
  options_.logger.info("attempting to parse and load new remote configuration",
                       {{"config_hash", short_hash(content)}});
  if (const auto loaded = co_await load(content); !loaded) {
    metrics_.successful.set(0);
    if (options_.keeps_on_failure && is_loaded_ &&
        options_.controller.hash() == runtime::config_from_text("", loaded_).sha256())
      co_return refuse(*connection, std::move(content), loaded.error());
    conversation.status = {Status::failed, loaded.error().message()};
    options_.logger.error("failed to parse and load new remote configuration",
                          {{"err", loaded.error()}});
    co_await restore(connection);
    // The other metrics describe the restored configuration, as in Grafana Alloy.
    if (is_loaded_) metrics_.set_refused(short_hash(content));
    if (loaded.error().kind() == ErrorKind::invalid) {
      conversation.postponed.reset();
    } else if (is_loaded_) {
      postpone(*connection, std::move(content));
    } else {
      // No configuration runs, so forget the hash to make the server resend it at the next poll.
      conversation.hash.clear();
      conversation.received.clear();
    }
    co_return;
  }
  conversation.postponed.reset();
  metrics_.successful.set(1);
  metrics_.set_refused("");
  conversation.status = {Status::applied, ""};
  options_.logger.info("successfully loaded remote configuration",
                       {{"config_hash", short_hash(content)}, {"config_size", content.size()}});
  keep(*connection);
}

// Handles a rejected configuration. The former one keeps running, also during further attempts.
void Service::refuse(Connection& connection, std::string content, const Error& why) {
  Conversation& conversation = *connection.conversation;
  std::string hash = short_hash(content);
  if (why.kind() == ErrorKind::invalid)
    conversation.postponed.reset();
  else
    postpone(connection, std::move(content));
  conversation.status = {Status::failed,
                         fmt::format("configuration {} was refused and {} goes on: {}", hash,
                                     short_hash(loaded_), why.message())};
  if (hash == metrics_.refused_hash) return;
  options_.logger.error("refused the new remote configuration, the former one goes on",
                        {{"config_hash", hash}, {"err", why}});
  metrics_.set_refused(std::move(hash));
}

// Keeps the content for a retry, since the server may answer a new poll with "not modified".
void Service::postpone(Connection& connection, std::string content) {
  std::optional<Postponed>& postponed = connection.conversation->postponed;
  const int64_t last = postponed ? postponed->pause : 0;
  const int64_t pause_max = pause_polls_max(connection.poll_frequency);
  const int64_t pause = std::clamp<int64_t>(2 * last, 1, pause_max);
  postponed = Postponed{.content = std::move(content), .polls_left = pause, .pause = pause};
}

// Nothing has changed. A server that still offers an invalid configuration must not be told that it
// was applied.
void Service::confirm(Connection& connection) {
  if (!is_loaded_ || connection.conversation->received != sha256_hex(loaded_)) return;
  connection.conversation->status = {Status::applied, ""};
  metrics_.successful.set(1);
  // The cache file depends on the arguments, so it may not have this configuration yet.
  if (const auto cached = read_file(connection.cache_path); !cached || *cached != loaded_)
    keep(connection);
}

void Service::keep(const Connection& connection) {
  std::error_code ignored;
  std::filesystem::remove(connection.cache_path + loading_suffix, ignored);
  if (const auto kept = write_cache(connection.cache_path, loaded_); !kept)
    options_.logger.error("failed to flush remote configuration contents the on-disk cache",
                          {{"err", kept.error()}});
}

// The previous configuration may have been replaced in part.
Task<> Service::restore(std::shared_ptr<Connection> connection) {
  if (!is_loaded_) {
    co_await use_cache(connection);
  } else if (const auto loaded = co_await load(loaded_); loaded) {
    options_.logger.info("successfully restored cached configuration");
    metrics_.successful.set(1);
  } else {
    options_.logger.error("failed to reload cached configuration", {{"err", loaded.error()}});
  }
}

Task<> Service::use_cache(std::shared_ptr<Connection> connection) {
  const auto content = read_file(connection->cache_path);
  if (!content) {
    options_.logger.error("failed to read from cache",
                          {{"cache_path", connection->cache_path}, {"err", content.error()}});
    co_return;
  }
  // A load runs on many threads, so any exit of the process during the load is blamed on it.
  const std::string note_path = connection->cache_path + loading_suffix;
  const std::string attempts = read_file(note_path).value_or("");
  std::error_code ignored;
  if (attempts.size() >= unfinished_loads_max) {
    const std::string aside = connection->cache_path + ".refused";
    std::filesystem::rename(connection->cache_path, aside, ignored);
    std::filesystem::remove(note_path, ignored);
    metrics_.failures.add();
    options_.logger.error(
        "the program has ended twice while it loaded the cached configuration, so that is set "
        "aside",
        {{"config_hash", short_hash(*content)}, {"path", aside}});
    co_return;
  }
  (void)replace_private_file(note_path, attempts + '.');
  const Result<> loaded = co_await load(*content);
  std::filesystem::remove(note_path, ignored);
  if (!loaded) {
    options_.logger.error("failed to load from cache",
                          {{"cache_path", connection->cache_path}, {"err", loaded.error()}});
    co_return;
  }
  options_.logger.info("successfully loaded configuration from cache",
                       {{"config_hash", short_hash(*content)},
                        {"config_size", content->size()},
                        {"cache_path", connection->cache_path}});
}

Task<Result<>> Service::load(std::string content) {
  // An empty configuration needs no load if nothing was loaded before.
  if (!content.empty() || !loaded_.empty()) {
    const auto source = runtime::config_from_text("", content, options_.module_path);
    const auto loaded = co_await options_.controller.load(source);
    if (!loaded) {
      std::string message = loaded.error().diagnostics.to_string();
      masking_unquoted_secrets(source.files, schema_of_block)(message);
      co_return fail(std::move(message),
                     loaded.error().may_pass ? ErrorKind::failed : ErrorKind::invalid);
    }
  }
  metrics_.set_hash(short_hash(content));
  is_loaded_ = true;
  loaded_ = std::move(content);
  co_return Result<>();
}

// The server isn't asked any more, so its configuration ends.
Task<> Service::unload() {
  if (!is_loaded_) co_return;
  const auto ended = co_await load("");
  if (!ended) {
    options_.logger.error("failed to end the remote configuration", {{"err", ended.error()}});
    co_return;
  }
  metrics_.set_hash("");
  metrics_.set_refused("");
  is_loaded_ = false;
}

}  // namespace alloy::app::remotecfg
