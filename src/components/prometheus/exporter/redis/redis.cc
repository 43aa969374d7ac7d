// prometheus.exporter.redis exposes what a Redis server says of itself, and what chosen keys hold.
#include <atomic>

#include "base/executor.h"
#include "base/file.h"
#include "base/mutex.h"
#include "base/text.h"
#include "components/prometheus/exporter/redis/info.h"
#include "components/prometheus/exporter/redis/keys.h"
#include "components/prometheus/exporter/redis/sentinel.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/handler_metrics.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "components/shared/redis/client.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_redis {
namespace {

constexpr int databases_usual = 16;  // Used if the server doesn't report the number.

struct Arguments {
  bool include_exporter_metrics = false;
  std::string redis_addr;
  std::string redis_user;
  Secret redis_password;
  std::string redis_password_file;
  std::string redis_password_map_file;
  std::string name_space = "redis";
  std::string config_command = "CONFIG";
  std::vector<std::string> check_keys;
  std::vector<std::string> check_key_groups;
  int64_t check_key_groups_batch_size = 10'000;
  int64_t max_distinct_key_groups = 100;
  std::vector<std::string> check_single_keys;
  std::vector<std::string> check_streams;
  std::vector<std::string> check_single_streams;
  bool export_key_values = true;
  std::vector<std::string> count_keys;
  std::string script_path;
  std::vector<std::string> script_paths;
  Duration connection_timeout = 15s;
  std::string tls_client_key_file;
  std::string tls_client_cert_file;
  std::string tls_ca_cert_file;
  bool set_client_name = true;
  bool is_tile38 = false;
  bool is_cluster = false;
  bool export_client_list = false;
  bool export_client_port = false;
  bool redis_metrics_only = false;
  bool ping_on_connect = false;
  bool incl_system_metrics = false;
  bool skip_tls_verification = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::include_exporter_metrics>(
            "include_exporter_metrics",
            "Whether to export metrics about the exporter's own scrapes."),
        required<&T::redis_addr>(
            "redis_addr",
            "Address of the server: host:port, a redis:// URL or the path of a socket."),
        optional<&T::redis_user>("redis_user", "Name of the user (Redis 6 and later)."),
        optional<&T::redis_password>("redis_password", "Password of the server or the user."),
        optional<&T::redis_password_file>("redis_password_file",
                                          "Path of a file with the password."),
        optional<&T::redis_password_map_file>("redis_password_map_file",
                                              "Path of a JSON file with passwords by address."),
        optional<&T::name_space>("namespace", "Prefix of the metrics' names."),
        optional<&T::config_command>(
            "config_command", "Name of the command CONFIG on the server; \"-\" disables it."),
        optional<&T::check_keys>("check_keys",
                                 "Patterns for keys whose size and value are exported."),
        optional<&T::check_key_groups>("check_key_groups",
                                       "Lua patterns whose captures divide keys into groups."),
        optional<&T::check_key_groups_batch_size>(
            "check_key_groups_batch_size", "Number of keys that the server processes at a time."),
        optional<&T::max_distinct_key_groups>(
            "max_distinct_key_groups", "Maximum number of groups that are exported separately."),
        optional<&T::check_single_keys>("check_single_keys",
                                        "Keys whose size and value are exported."),
        optional<&T::check_streams>("check_streams", "Patterns for streams to export."),
        optional<&T::check_single_streams>("check_single_streams", "Names of streams to export."),
        optional<&T::export_key_values>("export_key_values",
                                        "Whether to export the values of keys."),
        optional<&T::count_keys>("count_keys", "Patterns for keys to count."),
        optional<&T::script_path>("script_path",
                                  "Path of a Lua script that returns names and numbers."),
        optional<&T::script_paths>("script_paths", "Paths of several such scripts."),
        optional<&T::connection_timeout>(
            "connection_timeout", "Timeout for connecting, and for each reply of the server."),
        optional<&T::tls_client_key_file>("tls_client_key_file", "Path of the private key."),
        optional<&T::tls_client_cert_file>("tls_client_cert_file",
                                           "Path of the client certificate."),
        optional<&T::tls_ca_cert_file>("tls_ca_cert_file",
                                       "Path of a file with certificate authorities."),
        optional<&T::set_client_name>("set_client_name",
                                      "Whether to name the connection redis_exporter."),
        optional<&T::is_tile38>("is_tile38", "Whether the server is a Tile38."),
        optional<&T::is_cluster>("is_cluster", "Whether the server is a node of a cluster."),
        optional<&T::export_client_list>("export_client_list",
                                         "Whether to export the connected clients."),
        optional<&T::export_client_port>("export_client_port",
                                         "Whether to include the ports of clients."),
        optional<&T::redis_metrics_only>("redis_metrics_only",
                                         "Whether to leave out the metrics of Go's runtime.")
            .ignored("There are no such metrics."),
        optional<&T::ping_on_connect>("ping_on_connect", "Whether to measure the time of a PING."),
        optional<&T::incl_system_metrics>("incl_system_metrics",
                                          "Whether to export the memory of the machine."),
        optional<&T::skip_tls_verification>("skip_tls_verification",
                                            "Whether to accept any certificate of the server."));
  }
  Result<> validate() const {
    if (!script_path.empty() && !script_paths.empty())
      return fail("only one of script_path and script_paths should be specified");
    return {};
  }
};

const redis::Client::Command get_info{"INFO", "ALL"};
const redis::Client::Command latest_latencies{"LATENCY", "LATEST"};
const redis::Client::Command latency_histogram{"LATENCY", "HISTOGRAM"};
const redis::Client::Command slow_log_size{"SLOWLOG", "LEN"};
const redis::Client::Command slow_log_last{"SLOWLOG", "GET", "1"};

bool has_latency_histogram(const Info& info) {
  const auto version = info.find("redis_version");
  return version != info.end() && std::atoi(version->second.c_str()) >= 7;
}

struct Script {
  std::string path;
  std::string text;
};

double seconds_since(SteadyTime start) {
  return std::chrono::duration<double>(real_clock().steady() - start).count();
}

class Redis final : public MetricsSource {
 public:
  Redis(Arguments arguments, redis::Address address, std::shared_ptr<const KeyOptions> keys,
        std::vector<Script> scripts, const Options& options);

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  // Reads all of the server's metrics, but adds none about the scrape itself.
  Task<Result<>> read(SteadyTime deadline, StopToken stop, Namer out);
  // Collects the metrics beyond INFO. Only a failing script makes the scrape fail.
  Task<Result<>> read_more(redis::Client* client, std::shared_ptr<const Info> info, int databases,
                           Namer out);
  Task<> read_special_servers(redis::Client* client, std::shared_ptr<const Info> info, Namer out);
  Task<Result<>> read_latency(redis::Client* client, std::shared_ptr<const Info> info, Namer out);
  Task<Result<>> read_slow_log(redis::Client* client, Namer out);
  Task<Result<std::string>> password() const;

  const Arguments arguments_;
  const redis::Address address_;
  const std::vector<Script> scripts_;
  const std::shared_ptr<const KeyOptions> keys_;
  const AnyExecutor blocking_;
  Problems problems_;
  Mutex mutex_;
  uint64_t scrapes_ GUARDED_BY(mutex_) = 0;
  double scrape_seconds_ GUARDED_BY(mutex_) = 0;
};

Result<std::shared_ptr<const KeyOptions>> key_options(const Arguments& arguments) {
  KeyOptions options{.group_batch = static_cast<int>(arguments.check_key_groups_batch_size),
                     .groups_max = static_cast<int>(arguments.max_distinct_key_groups),
                     .with_values = arguments.export_key_values,
                     .is_cluster = arguments.is_cluster};
  struct Names {
    std::string_view argument;
    const std::vector<std::string>& texts;
    std::vector<Place>& places;
  };
  for (const Names& names :
       {Names{"check-keys", arguments.check_keys, options.patterns},
        Names{"check-single-keys", arguments.check_single_keys, options.keys},
        Names{"check-streams", arguments.check_streams, options.stream_patterns},
        Names{"check-single-streams", arguments.check_single_streams, options.streams},
        Names{"count-keys", arguments.count_keys, options.counted}}) {
    auto places = read_places(names.texts);
    if (!places)
      return fail("failed to create redis exporter: couldn't parse " + std::string(names.argument) +
                      ": " + std::string(places.error().message()),
                  ErrorKind::invalid);
    names.places = *std::move(places);
  }
  for (const std::string& text : arguments.check_key_groups)
    for (const std::string_view pattern : split(text, ','))
      if (!trim(pattern).empty()) options.groups.emplace_back(trim(pattern));
  return std::make_shared<const KeyOptions>(std::move(options));
}

Redis::Redis(Arguments arguments, redis::Address address, std::shared_ptr<const KeyOptions> keys,
             std::vector<Script> scripts, const Options& options)
    : arguments_(std::move(arguments)),
      address_(std::move(address)),
      scripts_(std::move(scripts)),
      keys_(std::move(keys)),
      blocking_(options.executor.blocking()),
      problems_(options.logger) {}

// Looks up an address's password in a JSON file, with or without the address's scheme.
Result<std::string> find_password(std::string_view json, const redis::Address& address) {
  TRY(const auto document, JsonDocument::parse(json));
  const std::string user = address.user.empty() ? "" : address.user + "@";
  for (const std::string& key :
       {"redis://" + user + address.place, "rediss://" + user + address.place, address.place}) {
    const std::string found(document.root()[key].text());
    if (!found.empty()) return found;
  }
  TRY(document.check());
  return "";
}

Task<Result<std::string>> Redis::password() const {
  if (!address_.password.empty()) co_return address_.password;
  const std::string& file = arguments_.redis_password_file.empty()
                                ? arguments_.redis_password_map_file
                                : arguments_.redis_password_file;
  if (file.empty()) co_return arguments_.redis_password.value;
  // The file is read each time, since passwords change.
  CO_TRY(const std::string text,
         co_await run_blocking(blocking_, [file] { return read_file(file); }));
  if (!arguments_.redis_password_file.empty()) co_return std::string(trim(text));
  co_return find_password(text, address_);
}

Task<Result<>> Redis::collect(Scrape scrape, Metrics* out) {
  const SteadyTime start = real_clock().steady();
  Namer namer(arguments_.name_space, *out);
  const auto done = co_await read(scrape.deadline, std::move(scrape.stop), namer);
  problems_.note("the server", done);
  namer.gauge("up", "Information about the Redis instance", {}, done ? 1 : 0);
  namer.gauge("exporter_last_scrape_error", "The last scrape error status.",
              {{"err", done ? "" : done.error().message()}}, done ? 0 : 1);
  const double took = seconds_since(start);
  namer.gauge("exporter_last_scrape_duration_seconds", took);
  uint64_t scrapes = 0;
  double total = 0;
  {
    const MutexLock lock(mutex_);
    scrapes = ++scrapes_;
    total = scrape_seconds_ += took;
  }
  namer.counter("exporter_scrapes_total", "Current total redis scrapes.", {},
                static_cast<double>(scrapes));
  namer.counter("target_scrape_request_errors_total", "Errors in requests to the exporter", {}, 0);
  out->summary(namer.full_name("exporter_scrape_duration_seconds"),
               "Durations of scrapes by the exporter", {}, {}, total, scrapes);
  if (arguments_.include_exporter_metrics) add_handler_metrics(scrapes - 1, *out);
  co_return Result<>();
}

Task<Result<>> Redis::read(SteadyTime deadline, StopToken stop, Namer out) {
  const SteadyTime start = real_clock().steady();
  redis::ClientOptions options{.address = address_,
                               .tls = {.ca_file = arguments_.tls_ca_cert_file,
                                       .cert_file = arguments_.tls_client_cert_file,
                                       .key_file = arguments_.tls_client_key_file,
                                       .insecure_skip_verify = arguments_.skip_tls_verification},
                               .name = arguments_.set_client_name ? "redis_exporter" : "",
                               .is_cluster = arguments_.is_cluster,
                               .timeout = arguments_.connection_timeout,
                               .blocking = blocking_};
  CO_TRY(options.address.password, co_await password());
  auto client = co_await redis::Client::connect(std::move(options), deadline, std::move(stop));
  out.gauge("exporter_last_scrape_connect_time_seconds", seconds_since(start));
  if (!client) co_return std::unexpected(client.error());
  if (arguments_.ping_on_connect) {
    const SteadyTime asked = real_clock().steady();
    std::vector<std::string> ping{"PING"};
    if (co_await (*client)->ask(std::move(ping)))
      out.gauge("exporter_last_scrape_ping_time_seconds", seconds_since(asked));
  }
  int databases = 0;
  const redis::Client::Command get_configuration{arguments_.config_command, "GET", "*"};
  const bool has_configuration = arguments_.config_command != "-";
  std::vector<redis::Client::Command> first{get_info};
  if (has_configuration) first.insert(first.begin(), get_configuration);
  CO_TRY(co_await (*client)->send_ahead(std::move(first)));
  if (has_configuration) {
    const auto configuration = co_await (*client)->ask(get_configuration);
    if (configuration) databases = add_configuration(*configuration, out);
  }
  CO_TRY(const Reply reply, co_await (*client)->ask(get_info));
  const auto info = std::make_shared<const Info>(read_info(reply.text));
  add_info(*info,
           {.with_system_metrics = arguments_.incl_system_metrics,
            .now = static_cast<double>(to_unix_milliseconds(real_clock().wall()) / 1000)},
           out);
  const auto cluster = info->find("cluster_enabled");
  if (cluster != info->end() && cluster->second == "1") {
    databases = 1;  // A cluster has one database, whatever its configuration says.
  } else if (databases == 0) {
    databases = databases_usual;
  }
  co_return co_await read_more(client->get(), info, databases, out);
}

Task<Result<>> Redis::read_more(redis::Client* client, std::shared_ptr<const Info> info,
                                int databases, Namer out) {
  std::vector<redis::Client::Command> next{latest_latencies, slow_log_size, slow_log_last};
  if (has_latency_histogram(*info)) next.insert(next.begin() + 1, latency_histogram);
  // An error here is ignored, because the following commands then fail too.
  (void)co_await client->send_ahead(std::move(next));
  problems_.note("latencies", co_await read_latency(client, info, out));
  problems_.note("the slow log", co_await read_slow_log(client, out));
  problems_.note("keys", co_await add_keys(client, keys_, databases, out));
  co_await read_special_servers(client, info, out);
  if (arguments_.export_client_list) {
    std::vector<std::string> command{"CLIENT", "LIST"};
    if (const auto reply = co_await client->ask(std::move(command)))
      add_clients(reply->text, arguments_.export_client_port,
                  static_cast<double>(to_unix_milliseconds(real_clock().wall()) / 1000), out);
  }
  Result<> result;
  for (const Script& script : scripts_) {
    auto done = co_await run_script(client, script.path, script.text, out);
    if (result && !done) result = std::move(done);
  }
  co_return result;
}

Task<> Redis::read_special_servers(redis::Client* client, std::shared_ptr<const Info> info,
                                   Namer out) {
  const auto cluster = info->find("cluster_enabled");
  if (cluster != info->end() && cluster->second == "1") {
    std::vector<std::string> command{"CLUSTER", "INFO"};
    if (const auto reply = co_await client->ask(std::move(command)))
      add_cluster_info(read_info(reply->text), out);
  }
  if (info->contains("sentinel_masters")) {
    add_sentinel_info(*info, out);
    problems_.note("the masters of the sentinel", co_await read_masters(client, out));
  }
  if (!arguments_.is_tile38) co_return;
  std::vector<std::string> command{"SERVER", "EXT"};
  if (const auto reply = co_await client->ask(std::move(command))) add_tile38(*reply, out);
}

Task<Result<>> Redis::read_latency(redis::Client* client, std::shared_ptr<const Info> info,
                                   Namer out) {
  CO_TRY(const Reply events, co_await client->ask(latest_latencies));
  add_latency(events, out);
  if (!has_latency_histogram(*info)) co_return Result<>();
  CO_TRY(const Reply commands, co_await client->ask(latency_histogram));
  add_latency_histogram(commands, *info, out);
  co_return Result<>();
}

Task<Result<>> Redis::read_slow_log(redis::Client* client, Namer out) {
  CO_TRY(const Reply size, co_await client->ask(slow_log_size));
  out.gauge("slowlog_length", "Total slowlog", {}, size.number().value_or(0));
  CO_TRY(const Reply entries, co_await client->ask(slow_log_last));
  double id = 0;
  double microseconds = 0;
  if (!entries.items.empty() && entries.items[0].items.size() > 2) {
    id = entries.items[0].items[0].number().value_or(0);
    microseconds = entries.items[0].items[2].number().value_or(0);
  }
  out.gauge("slowlog_last_id", "Last id of slowlog", {}, id);
  out.gauge("last_slow_execution_duration_seconds",
            "The amount of time needed for last slow execution, in seconds", {},
            microseconds / 1e6);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  if (arguments.redis_addr.empty())
    return fail("cannot create redis_exporter; redis_exporter.redis_addr is not defined");
  if (!arguments.redis_password_file.empty() && !arguments.redis_password_map_file.empty())
    return fail("only one of redis_password_file and redis_password_map_file should be specified");
  if (arguments.tls_client_key_file.empty() != arguments.tls_client_cert_file.empty())
    return fail("TLS client key file and cert file should both be present");
  TRY(redis::Address address, redis::Address::parse(arguments.redis_addr));
  // As in redis-cli, a lone word before "@" is the password, unless one is configured.
  const bool has_password = !arguments.redis_password.empty() ||
                            !arguments.redis_password_file.empty() ||
                            !arguments.redis_password_map_file.empty();
  if (address.has_only_user && !has_password) std::swap(address.user, address.password);
  if (!arguments.redis_user.empty() && (address.user.empty() || address.has_only_user))
    address.user = arguments.redis_user;
  TRY(auto keys, key_options(arguments));
  for (const std::string* file :
       {&arguments.redis_password_file, &arguments.redis_password_map_file}) {
    if (file->empty()) continue;
    if (const auto text = read_file(*file); !text)
      return fail("loading the password file: " + text.error().message());
  }
  std::vector<std::string> paths = arguments.script_paths;
  if (!arguments.script_path.empty()) paths.push_back(arguments.script_path);
  std::vector<Script> scripts;
  for (std::string& path : paths) {
    auto text = read_file(path);
    if (!text) return fail("loading the script: " + text.error().message());
    scripts.push_back({std::move(path), *std::move(text)});
  }
  const std::string instance = redis::without_credentials(arguments.redis_addr);
  return Exporter{.instance = instance,
                  .source = std::make_shared<Redis>(std::move(arguments), std::move(address),
                                                    std::move(keys), std::move(scripts), options),
                  .program = "redis_exporter",
                  .strand = scraping_strand(options.services, options.executor)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_redis

namespace alloy {

extern constexpr ComponentType prometheus_exporter_redis =
    exporter_type<prometheus::exporter_redis::Arguments, prometheus::exporter_redis::make>(
        "prometheus.exporter.redis", "Exports the statistics of a Redis server.");

}  // namespace alloy
