// discovery.docker makes targets of the containers of a Docker engine.
#include <ranges>

#include <boost/asio/this_coro.hpp>

#include "base/backoff.h"
#include "base/error_context.h"
#include "component/log_readers.h"
#include "components/discovery/docker/missed_jobs.h"
#include "components/discovery/shared/docker_client.h"
#include "components/discovery/shared/refresh.h"
#include "net/http/client/answer_stream.h"
#include "net/url.h"

namespace alloy::discovery::docker {
namespace {

struct Arguments {
  std::string host;
  int port = 80;
  std::string host_networking_host = "localhost";
  Duration refresh_interval = 1min;
  bool match_first_network = true;
  std::vector<DockerFilterArguments> filters;
  HttpClientArguments client;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::host>("host", "Address of the engine, such as unix:///var/run/docker.sock."),
        optional<&T::port>("port", "Port of targets whose container exposes none."),
        optional<&T::host_networking_host>("host_networking_host",
                                           "Address of containers in the host's network."),
        optional<&T::refresh_interval>("refresh_interval", "How often to refresh the targets."),
        optional<&T::match_first_network>("match_first_network",
                                          "Whether to use only the first network of a container."),
        blocks<&T::filters>("filter", "Filters that are passed to the engine."),
        inlined<&T::client>());
  }
  Result<> validate() {
    if (host.empty()) return fail("host attribute must not be empty");
    TRY(with_context(net::parse_url(host), "parsing host attribute"));
    TRY(validate_refresh_interval(refresh_interval));
    return client.validate();
  }
};

using Networks = std::vector<std::pair<std::string_view, JsonNode>>;

// Targets may be published with a delay, so they last this long to keep short jobs from being
// missed.
constexpr Duration target_life_min = 3s;
constexpr Duration event_pause = 20ms;

class Docker final : public RefreshDiscoverer {
 public:
  Docker(Arguments arguments, DockerClient client, const DiscoveryContext& context)
      : RefreshDiscoverer("docker", arguments.refresh_interval, context),
        arguments_(std::move(arguments)),
        client_(std::move(client)) {}
  Task<> run(TargetSink& sink, StopToken stop) override;

 private:
  struct Container {
    SteadyTime found_at;
    std::vector<Target> targets = {};
  };

  bool has_log_readers() const {
    const auto* readers = context().services.find<LogReaders>();
    return readers != nullptr && readers->docker_sources > 0;
  }
  Task<> follow_events(TargetSink* sink, StopToken stop);
  Task<Result<>> refresh_at_events(std::shared_ptr<net::AnswerStream> events, TargetSink* sink,
                                   StopToken stop);
  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  Networks networks_of(JsonNode container, const std::vector<JsonNode>& all) const;
  void add_targets(JsonNode container, const Networks& networks, const NetworkLabels& labels,
                   std::vector<Target>& targets) const;

  Arguments arguments_;
  DockerClient client_;
  std::map<std::string, Container> known_;  // The key is the container's id.
  MissedJobs missed_{context()};
};

Networks present(JsonNode networks) {
  Networks all;
  for (const auto& [name, network] : networks.members())
    if (network) all.emplace_back(name, network);
  return all;
}

// A container may use the network of another one, which may do so in its turn.
Networks Docker::networks_of(JsonNode container, const std::vector<JsonNode>& all) const {
  Networks networks = present(container["NetworkSettings"]["Networks"]);
  auto mode = container["HostConfig"]["NetworkMode"].text();
  constexpr int steps_max = 16;
  for (int step = 0; step < steps_max && networks.empty(); ++step) {
    if (!mode.starts_with("container:")) break;
    const auto id = mode.substr(std::string_view("container:").size());
    const auto other = std::ranges::find_if(
        all, [&](const JsonNode& candidate) { return candidate["Id"].text() == id; });
    if (other == all.end()) break;
    networks = present((*other)["NetworkSettings"]["Networks"]);
    mode = (*other)["HostConfig"]["NetworkMode"].text();
  }
  if (arguments_.match_first_network && networks.size() > 1) {
    std::ranges::sort(networks, {}, [](const auto& entry) { return entry.first; });
    networks.resize(1);
  }
  return networks;
}

void Docker::add_targets(JsonNode container, const Networks& networks, const NetworkLabels& labels,
                         std::vector<Target>& targets) const {
  const auto names = container["Names"].texts();
  if (names.empty()) return;
  const auto mode = container["HostConfig"]["NetworkMode"].text();
  TargetBuilder common;
  common.put("__meta_docker_container_id", container["Id"].text());
  common.put("__meta_docker_container_name", names[0]);
  common.put("__meta_docker_container_network_mode", mode);
  for (const auto& [name, value] : container["Labels"].members())
    common.put_sanitized("__meta_docker_container_label_", name, value.text());
  TargetBuilder builder;
  for (const auto& [name, network] : networks) {
    const auto address = network["IPAddress"].text();
    const auto begin = [&] {
      builder.reset(common.labels());
      builder.put("__meta_docker_network_ip", address);
      put_network(builder, labels, network["NetworkID"].text());
    };
    bool has_port = false;
    for (const JsonNode& port : container["Ports"].elements()) {
      if (port["Type"].text() != "tcp") continue;
      has_port = true;
      begin();
      const int64_t number = port["PrivatePort"].integer();
      builder.put_copy("__address__", join_host_port(address, number));
      builder.put_copy("__meta_docker_port_private", std::to_string(number));
      if (const int64_t published = port["PublicPort"].integer(); published > 0) {
        builder.put_copy("__meta_docker_port_public", std::to_string(published));
        builder.put("__meta_docker_port_public_ip", port["IP"].text());
      }
      targets.push_back(builder.build());
    }
    if (has_port) continue;
    begin();
    // With the host's network there are no ports to know.
    builder.put_copy("__address__", mode == "host" ? arguments_.host_networking_host
                                                   : join_host_port(address, arguments_.port));
    targets.push_back(builder.build());
  }
}

Task<Result<std::vector<TargetGroup>>> Docker::refresh(StopToken stop) {
  CO_TRY(const auto containers,
         with_context(co_await client_.list("/containers/json", arguments_.filters, stop),
                      "error while listing containers"));
  CO_TRY(const auto networks, with_context(co_await client_.list("/networks", {}, stop),
                                           "error while computing network labels"));
  const NetworkLabels labels = read_networks(networks.root(), "__meta_docker_");
  std::vector<Target> targets;
  const auto all = containers.root().elements();
  const SteadyTime now = context().clock.steady();
  std::map<std::string, Container> found;
  for (const JsonNode& container : all) {
    const std::string id(container["Id"].text());
    Container& each = found[id] = {known_.contains(id) ? known_.at(id).found_at : now};
    add_targets(container, networks_of(container, all), labels, each.targets);
    targets.insert(targets.end(), each.targets.begin(), each.targets.end());
  }
  CO_TRY(networks.check());
  CO_TRY(containers.check());
  for (const auto& [id, each] : known_)
    if (has_log_readers() && now - each.found_at < target_life_min &&
        found.emplace(id, each).second)
      targets.insert(targets.end(), each.targets.begin(), each.targets.end());
  known_ = std::move(found);
  const auto ids = std::views::keys(known_);
  missed_.note_targets({ids.begin(), ids.end()});
  co_return single_group("Docker", std::move(targets));
}

Task<> Docker::run(TargetSink& sink, StopToken stop) {
  TaskGroup tasks(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  tasks.spawn(follow_events(&sink, stop));
  co_await RefreshDiscoverer::run(sink, stop);
  co_await tasks.join();
}

// Events reveal containers that come and go between two refreshes. If the engine refuses to send
// events, the refreshes still go on.
Task<> Docker::follow_events(TargetSink* sink, StopToken stop) {
  const std::string path =
      "/events?filters=" +
      net::escape_query(R"({"type":{"container":true},"event":{"start":true,"die":true}})");
  for (Backoff backoff(10ms, 1s); !has_log_readers();)
    if (co_await context().clock.sleep(backoff.next(), stop) == Wake::stopped) co_return;
  co_await missed_.open();
  TaskGroup saving(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  saving.spawn(missed_.run(stop));
  for (Backoff backoff(1s, 1min); !stop.stop_requested();) {
    int status = 0;
    if (auto url =
            co_await client_.engine().url_of(path + "&since=" + missed_.begin_answer(), stop)) {
      TaskGroup filling(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
      const auto events = std::make_shared<net::AnswerStream>();
      net::Request request{.url = *std::move(url), .timeout = 0s, .body_size_max = 0};
      filling.spawn(
          net::AnswerStream::fill(events, client_.engine().client(), std::move(request), stop));
      (void)co_await refresh_at_events(events, sink, stop);
      co_await filling.join();
      status = events->status();
    }
    // Only a 4xx status is likely to last. A restarted engine starts its containers at once.
    if (status / 100 != 4) backoff.reset();
    co_await context().clock.sleep(backoff.next(), stop);
  }
  co_await saving.join();
}

Task<Result<>> Docker::refresh_at_events(std::shared_ptr<net::AnswerStream> events,
                                         TargetSink* sink, StopToken stop) {
  Clock& clock = context().clock;
  for (std::optional<SteadyTime> again;;) {
    std::optional<std::string> news;
    if (co_await events->await_bytes(&clock, again, stop)) {
      CO_TRY(news, co_await events->read(stop));
    }
    if (news && news->empty()) co_return Result<>();
    if (events->status() != 200) continue;
    sink->publish_promptly();
    if (auto groups = co_await refresh_within_allowance(stop)) sink->replace(*std::move(groups));
    for (MissedJobs::Start& start : missed_.read(news.value_or("")))
      co_await missed_.count_if_ended(&client_.engine(), std::move(start), stop);
    again = news ? std::optional(clock.steady() + target_life_min) : std::nullopt;
    co_await clock.sleep(event_pause, stop);
  }
}

Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context) {
  TRY(auto client,
      DockerClient::create(arguments.host, arguments.client, arguments.refresh_interval, context));
  return std::make_unique<Docker>(std::move(arguments), std::move(client), context);
}

}  // namespace
}  // namespace alloy::discovery::docker

namespace alloy {

extern constexpr ComponentType discovery_docker =
    discovery::discovery_type<discovery::docker::Arguments, discovery::docker::make>(
        "discovery.docker", "Discovers the containers of a Docker engine.");

}  // namespace alloy
