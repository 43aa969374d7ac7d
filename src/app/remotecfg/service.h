// The `remotecfg` block: asks a server for a configuration, runs it in a controller of its own and
// keeps it up to date. What was last loaded is kept on disk, for starts without the server.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "app/remotecfg/client.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/shared/http_client_arguments.h"
#include "runtime/controller.h"
#include "services/identity.h"

namespace alloy::app::remotecfg {

struct Arguments {
  std::string url;
  std::string id;
  std::string name;
  std::map<std::string, std::string> attributes;
  Duration poll_frequency = 1min;
  HttpClientArguments http;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::url>("url",
                          "URL of the server; without it, there is no remote configuration."),
        optional<&T::id>("id", "Id of this collector; by default, the id of the installation."),
        optional<&T::name>("name", "Name of this collector, for people to read."),
        optional<&T::attributes>(
            "attributes",
            "Attributes of this collector, by which the server can choose a configuration."),
        optional<&T::poll_frequency>("poll_frequency", "How often to request the configuration."),
        inlined<&T::http>());
  }
  Result<> validate();
};

struct ServiceOptions {
  Executor& executor;
  Logger logger;
  MetricRegistry& metrics;
  runtime::Controller& controller;
  const Services& services;
  std::string storage_path;
  std::string module_path;        // The module path of the program's own configuration.
  bool keeps_on_failure = false;  // A failed load keeps the old configuration.
};

class Service final : public runtime::ConfiguredService {
 public:
  explicit Service(ServiceOptions options);

  std::string_view block_name() const override { return "remotecfg"; }
  const Schema* arguments() const override { return &schema_of<Arguments>; }
  std::set<std::string> ports_freed_by(const void* arguments) const override;
  // Registers with the server. Fails if that fails, unless a configuration is kept on disk. Without
  // a server, it waits for the end of the listeners, whose ports the same load may need.
  Task<Result<>> configure(std::shared_ptr<const void> arguments) override;
  std::string_view doubt_about(const void* arguments) const override;

  // Polls the server until it is asked to stop, and then unregisters.
  Task<> run(StopToken stop);

 private:
  struct Metrics {
    explicit Metrics(MetricRegistry& registry);

    MetricRegistry& registry;
    std::optional<std::string> hash;  // The label of remotecfg_hash, if a configuration runs.
    std::string refused_hash;         // The hash of a refused configuration, or empty.
    Gauge& successful;
    Gauge& not_modified;
    Gauge& success_time;
    Counter& failures;
    Counter& attempts;
    Histogram& request_seconds;

    void set_hash(std::string new_hash);
    void clear_hash();
    void set_refused(std::string new_hash);
  };
  // A configuration whose load failed for a possibly temporary reason, while another one runs.
  struct Postponed {
    std::string content;
    int64_t polls_left = 0;  // The number of polls until the next attempt.
    int64_t pause = 0;       // The length of the current pause, in polls.
  };
  // The state that this collector and its server share. Only used while polling.
  struct Conversation {
    std::string hash;  // The server's hash of the configuration that was used last.
    std::optional<StatusReport> sent_status;
    std::string sent_config;
    StatusReport status;
    std::string received;  // The SHA-256 of the last received configuration, valid or not.
    std::optional<Postponed> postponed;
  };
  // The connection and client of one configuration of this service.
  struct Connection {
    Connection(Collector c, Client h) : collector(std::move(c)), client(std::move(h)) {}

    std::string url;
    Collector collector;
    Client client;
    Duration poll_frequency{};
    std::string cache_path;
    // The state of the exchange with the server, kept while the URL and collector id are unchanged.
    std::shared_ptr<Conversation> conversation;
    StopSource abandoned;  // Cancels calls when the program stops or the server is replaced.
    bool is_registered = false;
    uint64_t idle_polls = 0;  // Counts polls without news while no configuration runs.
  };

  Result<std::shared_ptr<Connection>> connect(const Arguments& arguments);
  Task<> follow(std::shared_ptr<Connection> connection, StopToken stop);
  Task<> begin(std::shared_ptr<Connection> connection, StopToken stop);
  Task<> poll(std::shared_ptr<Connection> connection, StopToken stop);
  Task<Result<ConfigAnswer>> ask(std::shared_ptr<Connection> connection, StopToken stop);
  Task<> report(std::shared_ptr<Connection> connection, StopToken stop);
  void note_failure(Connection& connection, const Error& error);
  Task<> use_answer(std::shared_ptr<Connection> connection, ConfigAnswer answer);
  Task<> go_on(std::shared_ptr<Connection> connection);
  Task<> use(std::shared_ptr<Connection> connection, std::string content);
  void refuse(Connection& connection, std::string content, const Error& why);
  static void postpone(Connection& connection, std::string content);
  void confirm(Connection& connection);
  Task<> restore(std::shared_ptr<Connection> connection);
  Task<> register_again(std::shared_ptr<Connection> connection, StopToken stop);
  Task<> use_cache(std::shared_ptr<Connection> connection);
  void keep(const Connection& connection);
  // Fails with the kind invalid if another attempt can't help.
  Task<Result<>> load(std::string content);
  Task<> unload();
  std::shared_ptr<Connection> current();

  ServiceOptions options_;
  Metrics metrics_;
  Event changed_;
  Event unloaded_;
  // The running configuration's text, and whether there is one. Only the polling task uses them.
  std::string loaded_;
  bool is_loaded_ = false;
  bool has_begun_ = false;  // The first poll since the program's start has been made.
  Mutex mutex_;
  std::shared_ptr<Connection> connection_ GUARDED_BY(mutex_);
};

}  // namespace alloy::app::remotecfg
