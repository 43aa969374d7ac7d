// otelcol.receiver.vcenter reads metrics of the hosts and virtual machines of a VMware vCenter
// server.
#include "components/otelcol/receiver/vcenter/readings.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "net/url.h"

namespace alloy::otelcol::receiver_vcenter {

Result<> Arguments::validate() const {
  const auto refuse = [](std::string problem) { return fail(problem, ErrorKind::invalid); };
  if (endpoint.empty()) return refuse("no endpoint was provided");
  const bool is_url = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  if (!is_url || !net::parse_url(endpoint)) return refuse("url scheme must be http or https");
  if (username.empty()) return refuse("username not provided and is required");
  if (password.value.empty()) return refuse("password not provided and is required");
  return {};
}

namespace {

constexpr Duration log_out_timeout = 2s;

Task<> stop_when_slow(Clock* clock, Duration timeout, StopSource reading) {
  co_await clock->sleep(timeout, reading.get_token());
  reading.request_stop();
}

class VcenterReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit VcenterReceiver(Options options) : FetchingReceiver(std::move(options), "vcenter") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::metrics)) co_return;
    const auto server = Vsphere::create(*arguments, options());
    if (!server) {
      logger().error("failed to start receiver", {{"err", server.error().message()}});
      report_unhealthy(server.error().message());
      co_return;
    }
    bool is_logged_in = false;
    Duration pause = arguments->initial_delay;
    while (co_await clock().sleep(pause, stop) != Wake::stopped) {
      pause = arguments->collection_interval;
      const auto done = co_await read_in_time(server->get(), arguments, &is_logged_in, stop);
      if (stop.stop_requested()) break;
      if (done) {
        report_healthy("reading");
        continue;
      }
      logger().error("Error scraping metrics", {{"err", done.error().message()}});
      report_outage(done.error().message());
    }
    if (is_logged_in) co_await log_out(server->get());
  }

  // A server that is gone must not hold up the end of the program.
  Task<> log_out(Vsphere* server) {
    StopSource leaving;
    TaskGroup timer(options().strand, TaskGroup::Strands::shared);
    timer.spawn(stop_when_slow(&clock(), log_out_timeout, leaving));
    co_await server->log_out(leaving.get_token());
    leaving.request_stop();
    co_await timer.join();
  }

  Task<Result<>> read_in_time(Vsphere* server, const Arguments* arguments, bool* is_logged_in,
                              StopToken stop) {
    if (arguments->timeout <= 0s) co_return co_await read(server, arguments, is_logged_in, stop);
    StopSource reading;
    const std::stop_callback relay(stop, [reading]() mutable { reading.request_stop(); });
    TaskGroup timer(options().strand, TaskGroup::Strands::shared);
    timer.spawn(stop_when_slow(&clock(), arguments->timeout, reading));
    auto result = co_await read(server, arguments, is_logged_in, reading.get_token());
    reading.request_stop();
    co_await timer.join();
    co_return result;
  }

  Task<Result<>> read(Vsphere* server, const Arguments* arguments, bool* is_logged_in,
                      StopToken stop) {
    if (!*is_logged_in) CO_TRY(co_await server->log_in(stop));
    *is_logged_in = true;
    auto objects = co_await server->objects(&Inventory::wanted(), stop);
    if (!objects) {
      // The session may have ended, so the next reading begins with a new one. If it hasn't, it
      // would count against the server's limit.
      if (!stop.stop_requested()) {
        *is_logged_in = false;
        co_await log_out(server);
      }
      co_return std::unexpected(std::move(objects).error());
    }
    const Inventory inventory(*std::move(objects));
    Result<> problem;  // After an error, the other metrics are still sent.
    const Measured measured = co_await measure(server, &inventory, &problem, stop);
    Recorder recorder(*arguments, static_cast<uint64_t>(clock().wall().time_since_epoch() / 1ns));
    record(inventory, measured, recorder);
    const otlp::Part part = recorder.build();
    if (part.items == 0) co_return problem;
    CO_TRY(co_await forwarder().take_collected(&part, "", std::move(stop)));
    co_return problem;
  }

  static Task<Samples> measure_all(Vsphere* server, const Inventory* inventory, std::string type,
                                   const std::vector<std::string>* counters, Result<>* problem,
                                   StopToken stop) {
    std::vector<Reference> running;
    for (const ManagedObject* each : inventory->all({type})) {
      if (each->text("runtime.powerState") == "poweredOn") running.push_back(each->reference);
    }
    co_return co_await server->samples(&running, counters, problem, std::move(stop));
  }

  Task<Measured> measure(Vsphere* server, const Inventory* inventory, Result<>* problem,
                         StopToken stop) {
    Measured measured;
    measured.hosts =
        co_await measure_all(server, inventory, "HostSystem", &host_counters(), problem, stop);
    measured.machines = co_await measure_all(server, inventory, "VirtualMachine",
                                             &machine_counters(), problem, stop);
    for (const ManagedObject* cluster : inventory->all({"ClusterComputeResource"})) {
      const std::string& id = cluster->reference.id;
      for (const auto& [kind, into] :
           {std::pair<const char*, Samples*>("cluster-domclient", &measured.vsan_clusters),
            std::pair<const char*, Samples*>("host-domclient", &measured.vsan_hosts),
            std::pair<const char*, Samples*>("virtual-machine", &measured.vsan_machines)}) {
        auto found =
            co_await server->vsan_samples(id, kind, &vsan_labels(kind), clock().wall(), stop);
        if (!found) {
          *problem = std::unexpected(found.error());
          continue;
        }
        // A cluster's UUID appears nowhere else, so each sample carries the id of its cluster.
        for (auto& [uuid, samples] : *found) {
          for (Sample& sample : samples) sample.instance = id;
        }
        into->merge(*std::move(found));
      }
    }
    co_return measured;
  }
};

}  // namespace
}  // namespace alloy::otelcol::receiver_vcenter

namespace alloy {

extern constexpr ComponentType otelcol_receiver_vcenter = {
    .name = "otelcol.receiver.vcenter",
    .doc = "Reads metrics of hosts and virtual machines from a VMware vCenter server.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_vcenter::Arguments>,
    .create = create<otelcol::receiver_vcenter::VcenterReceiver>,
};

}  // namespace alloy
