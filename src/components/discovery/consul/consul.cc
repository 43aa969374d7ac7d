// discovery.consul makes targets of the services that are registered with Consul. Consul is asked
// to answer when something has changed, so that changes are seen at once.
#include "base/memory/target_room.h"
#include "base/text.h"
#include "components/discovery/shared/consul_client.h"
#include "components/discovery/shared/refresh.h"
#include "components/shared/http_client_arguments.h"
#include "signals/long_targets.h"

namespace alloy::discovery::consul {
namespace {

struct Arguments {
  std::string server = "localhost:8500";
  Secret token;
  std::string datacenter;
  std::string name_space;
  std::string partition;
  std::string tag_separator = ",";
  std::string scheme = "http";
  std::string username;
  Secret password;
  bool allow_stale = true;
  std::vector<std::string> services;
  std::vector<std::string> tags;
  std::map<std::string, std::string> node_meta;
  Duration refresh_interval = 30s;
  HttpClientArguments client;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::server>("server", "Host and port of the Consul API."),
        optional<&T::token>("token", "Token for the Consul API."),
        optional<&T::datacenter>("datacenter", "Datacenter to query; by default, the agent's."),
        optional<&T::name_space>("namespace", "Namespace to query."),
        optional<&T::partition>("partition", "Admin partition to query."),
        optional<&T::tag_separator>("tag_separator", "Separator between the tags of a service."),
        optional<&T::scheme>("scheme", "Scheme of the Consul API."),
        optional<&T::username>("username", "User name for the Consul API.")
            .ignored("Use basic_auth."),
        optional<&T::password>("password", "Password for the Consul API.")
            .ignored("Use basic_auth."),
        optional<&T::allow_stale>("allow_stale",
                                  "Whether any server may answer, not only the leader."),
        optional<&T::services>("services", "Services to discover; all by default."),
        optional<&T::tags>("tags", "Tags that services must have."),
        optional<&T::node_meta>("node_meta", "Metadata that nodes must have."),
        optional<&T::refresh_interval>("refresh_interval",
                                       "Minimum time between two requests for the same data."),
        inlined<&T::client>());
  }
  Result<> validate() {
    TRY(validate_refresh_interval(refresh_interval));
    return client.validate();
  }
};

// The worst of a service's checks.
std::string_view aggregated_status(JsonNode checks) {
  bool critical = false;
  bool warning = false;
  for (const JsonNode& check : checks.elements()) {
    const auto id = check["CheckID"].text();
    if (id == "_node_maintenance" || id.starts_with("_service_maintenance:")) return "maintenance";
    const auto status = check["Status"].text();
    if (status == "critical") {
      critical = true;
    } else if (status == "warning") {
      warning = true;
    } else if (status != "passing") {
      return "";
    }
  }
  return critical ? "critical" : warning ? "warning" : "passing";
}

class Consul final : public Discoverer {
 public:
  Consul(Arguments arguments, ConsulClient client, const DiscoveryContext& context);
  Task<> run(TargetSink& sink, StopToken stop) override;

 private:
  using Parameters = std::multimap<std::string, std::string>;

  Task<Result<>> find_datacenter(StopToken stop);
  Task<> watch_catalog(TargetSink* sink, TaskGroup* tasks, StopToken stop);
  Task<> watch_service(std::string name, TargetSink* sink, StopToken stop);
  // Waits between two requests of watch_catalog() or watch_service().
  Task<> pause(SteadyTime started, bool has_failed, StopToken stop) const;
  Result<> take_instances(const std::string& name, const JsonDocument& answer, TargetSink* sink);
  Result<> find_room(const std::string& name, size_t targets);
  void report(Result<> result, TargetSink* sink) const;
  Result<> add_targets(const JsonDocument& answer, TargetGroup& service) const;
  // Fails, and changes nothing, if the answer isn't a list of services.
  Result<> take_services(const JsonDocument& answer, TargetSink* sink, TaskGroup* tasks);
  void publish(std::vector<TargetGroup> groups, TargetSink* sink);
  bool is_wanted(std::string_view name, const std::vector<std::string_view>& tags) const;
  Parameters parameters(uint64_t index) const;
  Target target_of(const std::string& name, JsonNode entry) const;
  void failed(std::string_view what, Error error, TargetSink& sink);

  Arguments arguments_;
  ConsulClient client_;
  const DiscoveryContext& context_;
  Counter& failures_;
  Summary& durations_;
  std::string datacenter_;
  // The services that are watched.
  std::map<std::string, StopSource, std::less<>> services_;
  bool has_published_ = false;
  static constexpr size_t target_bytes = 1 << 10;
  TargetRoom room_{target_bytes};
  std::map<std::string, size_t> targets_of_service_;
  size_t targets_ = 0;
  std::set<std::string> waiting_;  // The services whose new instances have found no memory.
};

constexpr std::string_view service_label = "__meta_consul_service";
const MetricLabels catalog_call = {{"call", "services"}, {"endpoint", "catalog"}};
const MetricLabels service_call = {{"call", "service"}, {"endpoint", "catalog"}};

Consul::Consul(Arguments arguments, ConsulClient client, const DiscoveryContext& context)
    : arguments_(std::move(arguments)),
      client_(std::move(client)),
      context_(context),
      failures_(context.metrics.counter("prometheus_sd_consul_rpc_failures_total",
                                        "The number of Consul RPC call failures.")),
      durations_(context.summaries.get("prometheus_sd_consul_rpc_duration_seconds",
                                       "The duration of a Consul RPC call in seconds.")),
      datacenter_(arguments_.datacenter) {
  durations_.add(catalog_call);
  durations_.add(service_call);
  if (!arguments_.username.empty() || !arguments_.password.empty())
    context.logger.warn("username and password have no effect; use the block basic_auth");
}

void Consul::failed(std::string_view what, Error error, TargetSink& sink) {
  failures_.add();
  context_.logger.error(what, {{"err", error}});
  sink.report(std::unexpected(std::move(error)));
}

Task<> Consul::run(TargetSink& sink, StopToken stop) {
  while (datacenter_.empty()) {
    auto found = co_await find_datacenter(stop);
    if (stop.stop_requested()) co_return;
    if (found) break;
    failed("Error retrieving datacenter name", std::move(found).error(), sink);
    if (co_await context_.clock.sleep(consul_retry, stop) != Wake::elapsed) co_return;
  }
  // The targets of former arguments give way to the new ones.
  room_.keep_places(sink.list().size());
  TaskGroup tasks(context_.strand, TaskGroup::Strands::shared);
  if (arguments_.services.empty() || !arguments_.tags.empty()) {
    tasks.spawn(watch_catalog(&sink, &tasks, stop));
  } else {
    for (const std::string& name : arguments_.services)
      if (services_.try_emplace(name).second) tasks.spawn(watch_service(name, &sink, stop));
  }
  Event never;
  co_await never.wait(stop);
  for (auto& [name, source] : services_) source.request_stop();
  co_await tasks.join();
}

Task<Result<>> Consul::find_datacenter(StopToken stop) {
  CO_TRY(const auto answer, co_await client_.ask("/v1/agent/self", {}, std::move(stop)));
  datacenter_ = answer.document.root()["Config"]["Datacenter"].text();
  CO_TRY(answer.document.check());
  if (datacenter_.empty()) co_return fail("the agent names no datacenter");
  co_return Result<>();
}

Consul::Parameters Consul::parameters(uint64_t index) const {
  Parameters parameters = {{"wait", fmt::format("{}ms", consul_wait / 1ms)}};
  if (!arguments_.datacenter.empty()) parameters.emplace("dc", arguments_.datacenter);
  if (!arguments_.name_space.empty()) parameters.emplace("ns", arguments_.name_space);
  if (!arguments_.partition.empty()) parameters.emplace("partition", arguments_.partition);
  if (arguments_.allow_stale) parameters.emplace("stale", "");
  if (index > 0) parameters.emplace("index", std::to_string(index));
  for (const auto& [name, value] : arguments_.node_meta)
    parameters.emplace("node-meta", name + ":" + value);
  return parameters;
}

Task<> Consul::pause(SteadyTime started, bool has_failed, StopToken stop) const {
  if (has_failed && co_await context_.clock.sleep(consul_retry, stop) != Wake::elapsed) co_return;
  co_await context_.clock.sleep_until(started + arguments_.refresh_interval, stop);
}

// An unchanged index means that the blocking query ended without a change.
bool is_news(const ConsulAnswer& answer, uint64_t index) {
  return answer.index == 0 || answer.index != index;
}

// Returns the index for the next blocking query. 0 asks for the current state, which is needed if
// an answer wasn't read completely or the server's index was reset.
uint64_t next_index(const ConsulAnswer& answer, uint64_t index, const Result<>& taken) {
  return answer.index < index || !taken ? 0 : answer.index;
}

Task<> Consul::watch_catalog(TargetSink* sink, TaskGroup* tasks, StopToken stop) {
  uint64_t index = 0;
  while (!stop.stop_requested()) {
    const SteadyTime started = context_.clock.steady();
    auto answer = co_await client_.ask("/v1/catalog/services", parameters(index), stop);
    if (stop.stop_requested()) co_return;
    durations_.observe(context_.clock.steady() - started, catalog_call);
    const bool has_failed = !answer.has_value();
    if (has_failed) {
      failed("Error refreshing service list", std::move(answer).error(), *sink);
    } else {
      Result<> taken;
      if (is_news(*answer, index)) taken = take_services(answer->document, sink, tasks);
      index = next_index(*answer, index, taken);
      report(std::move(taken), sink);
    }
    co_await pause(started, has_failed, stop);
  }
}

bool Consul::is_wanted(std::string_view name, const std::vector<std::string_view>& tags) const {
  const auto& names = arguments_.services;
  if (!names.empty() && std::ranges::find(names, name) == names.end()) return false;
  return std::ranges::all_of(arguments_.tags, [&](const std::string& tag) {
    return std::ranges::find(tags, tag) != tags.end();
  });
}

Result<> Consul::take_services(const JsonDocument& answer, TargetSink* sink, TaskGroup* tasks) {
  std::map<std::string_view, std::vector<std::string_view>> present;
  for (const auto& [name, tags] : answer.root().members()) present[name] = tags.texts();
  TRY(answer.check());
  for (const auto& [name, tags] : present) {
    if (!is_wanted(name, tags) || services_.contains(name)) continue;
    const std::string key(name);
    tasks->spawn(watch_service(key, sink, services_[key].get_token()));
  }
  std::vector<TargetGroup> gone;
  std::erase_if(services_, [&](auto& entry) {
    if (present.contains(entry.first)) return false;
    entry.second.request_stop();
    gone.push_back({entry.first, {}});
    if (const auto known = targets_of_service_.extract(entry.first)) targets_ -= known.mapped();
    waiting_.erase(entry.first);
    return true;
  });
  if (!gone.empty() || services_.empty()) publish(std::move(gone), sink);
  return {};
}

// The first result replaces all target groups that were found with earlier arguments. Services that
// haven't answered yet keep their targets until they do.
void Consul::publish(std::vector<TargetGroup> groups, TargetSink* sink) {
  if (!std::exchange(has_published_, true)) {
    std::map<std::string, std::vector<Target>, std::less<>> former;
    for (Target& target : sink->list())
      former[std::string(target.get(service_label))].push_back(std::move(target));
    for (const TargetGroup& group : groups) former.erase(group.source);
    for (auto& [name, targets] : former)
      if (services_.contains(name)) groups.push_back({name, std::move(targets)});
  }
  sink->update(std::move(groups));
}

Target Consul::target_of(const std::string& name, JsonNode entry) const {
  const JsonNode node = entry["Node"];
  const JsonNode service = entry["Service"];
  const auto service_address = service["Address"].text();
  const auto node_address = node["Address"].text();
  const int64_t port = service["Port"].integer();
  TargetBuilder builder;
  builder.put(service_label, name);
  builder.put("__meta_consul_dc", datacenter_);
  builder.put_copy("__address__",
                   join_host_port(service_address.empty() ? node_address : service_address, port));
  builder.put("__meta_consul_address", node_address);
  builder.put("__meta_consul_node", node["Node"].text());
  builder.put("__meta_consul_namespace", service["Namespace"].text());
  builder.put("__meta_consul_partition", service["Partition"].text());
  builder.put_copy("__meta_consul_tags",
                   join_tags(service["Tags"].texts(), arguments_.tag_separator));
  builder.put("__meta_consul_service_address", service_address);
  builder.put_copy("__meta_consul_service_port", std::to_string(port));
  builder.put("__meta_consul_service_id", service["ID"].text());
  builder.put("__meta_consul_health", aggregated_status(entry["Checks"]));
  for (const auto& [key, value] : node["Meta"].members())
    builder.put_sanitized("__meta_consul_metadata_", key, value.text());
  for (const auto& [key, value] : service["Meta"].members())
    builder.put_sanitized("__meta_consul_service_metadata_", key, value.text());
  for (const auto& [key, value] : node["TaggedAddresses"].members())
    builder.put_sanitized("__meta_consul_tagged_address_", key, value.text());
  return builder.build();
}

Result<> Consul::add_targets(const JsonDocument& answer, TargetGroup& service) const {
  try {
    TargetAllowance allowance;
    const TargetAllowance::Scope scope(&allowance);
    for (const JsonNode& entry : answer.root().elements())
      service.targets.push_back(target_of(service.source, entry));
  } catch (const TargetAllowance::Exceeded&) {
    return TargetAllowance::refusal();
  }
  return answer.check();
}

Result<> Consul::find_room(const std::string& name, size_t targets) {
  room_.begin(targets_);
  for (size_t i = targets_of_service_[name]; i < targets; ++i) {
    if (room_.admit()) continue;
    if (waiting_.insert(name).second)
      context_.logger.warn("a service keeps its former targets, because memory is short",
                           {{"service", name}});
    return fail("memory is short", ErrorKind::full);
  }
  waiting_.erase(name);
  return {};
}

Result<> Consul::take_instances(const std::string& name, const JsonDocument& answer,
                                TargetSink* sink) {
  TRY(find_room(name, static_cast<size_t>(std::ranges::distance(answer.root().elements()))));
  TargetGroup group{.source = name, .targets = {}};
  TRY(add_targets(answer, group));
  targets_ -= std::exchange(targets_of_service_[name], group.targets.size());
  room_.keep_places(targets_ += group.targets.size());
  publish(single_group(std::move(group.source), std::move(group.targets)), sink);
  return {};
}

// The success of one service mustn't hide that others are incomplete.
void Consul::report(Result<> result, TargetSink* sink) const {
  if (!waiting_.empty())
    result = fail(fmt::format("{} services wait, because memory is short", waiting_.size()));
  sink->report(std::move(result));
}

Task<> Consul::watch_service(std::string name, TargetSink* sink, StopToken stop) {
  uint64_t index = 0;
  while (!stop.stop_requested()) {
    const SteadyTime started = context_.clock.steady();
    Parameters asked = parameters(index);
    for (const std::string& tag : arguments_.tags) asked.emplace("tag", tag);
    auto answer = co_await client_.ask("/v1/health/service/" + net::escape_path_segment(name),
                                       std::move(asked), stop);
    if (stop.stop_requested()) co_return;
    durations_.observe(context_.clock.steady() - started, service_call);
    const bool has_failed = !answer.has_value();
    if (has_failed) {
      failed("Error refreshing service", std::move(answer).error(), *sink);
    } else if (is_news(*answer, index)) {
      Result<> taken = take_instances(name, answer->document, sink);
      index = next_index(*answer, index, taken);
      report(std::move(taken), sink);
    }
    answer = fail("it has been read");  // Free the response, which is larger than its targets.
    co_await pause(started, has_failed, stop);
  }
}

Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context) {
  TRY(auto client, ConsulClient::create(arguments.scheme, arguments.server, arguments.token.value,
                                        arguments.client.options(context.user_agent), context));
  return std::make_unique<Consul>(std::move(arguments), std::move(client), context);
}

}  // namespace
}  // namespace alloy::discovery::consul

namespace alloy {

extern constexpr ComponentType discovery_consul =
    discovery::discovery_type<discovery::consul::Arguments, discovery::consul::make>(
        "discovery.consul", "Discovers the services that are registered with Consul.");

}  // namespace alloy
