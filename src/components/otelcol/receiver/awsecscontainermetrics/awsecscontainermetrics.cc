// otelcol.receiver.awsecscontainermetrics reads what AWS ECS tells about the task that Alloy runs
// in.
#include "base/system/environment.h"
#include "components/otelcol/receiver/awsecscontainermetrics/task_stats.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "net/http/client/http_client.h"

namespace alloy::otelcol::receiver_awsecs {
namespace {

constexpr const char* address_variable = "ECS_CONTAINER_METADATA_URI_V4";
constexpr Duration request_timeout = 10s;

struct Arguments {
  Duration collection_interval = 20s;
  DebugMetricsArguments debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::collection_interval>("collection_interval", "How often to read the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

class EcsReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit EcsReceiver(Options options)
      : FetchingReceiver(std::move(options), "awsecscontainermetrics") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::metrics)) co_return;
    const std::string address = environment(address_variable);
    const auto client = net::HttpClient::create(options().executor.any(), {});
    if (address.empty() || !client) {
      const std::string problem =
          client ? std::string("this is no task of ECS: the environment has no ") + address_variable
                 : client.error().message();
      logger().error("failed to start receiver", {{"err", problem}});
      report_unhealthy(problem);
      co_return;
    }
    do {
      const auto passed = co_await collect(client->get(), address, stop);
      if (stop.stop_requested()) co_return;
      if (passed) {
        report_healthy("reading");
      } else {
        logger().error("Failed to collect stats", {{"err", passed.error().message()}});
        report_outage(passed.error().message());
      }
    } while (co_await clock().sleep(arguments->collection_interval, stop) != Wake::stopped);
  }

  Task<Result<>> collect(net::HttpClient* client, std::string address, StopToken stop) {
    CO_TRY(const std::string stats, co_await get(client, address + "/task/stats", stop));
    CO_TRY(const std::string task, co_await get(client, address + "/task", stop));
    CO_TRY(const otlp::Part part, task_metrics(task, stats, clock().wall()));
    co_return co_await forwarder().take_collected(&part, "http", std::move(stop));
  }

  static Task<Result<std::string>> get(net::HttpClient* client, std::string url, StopToken stop) {
    CO_TRY(auto answer,
           co_await client->fetch({.url = url, .timeout = request_timeout}, std::move(stop)));
    if (!answer.is_success())
      co_return fail("request GET " + url + " failed - " + answer.status_line);
    co_return std::move(answer.body);
  }
};

}  // namespace
}  // namespace alloy::otelcol::receiver_awsecs

namespace alloy {

extern constexpr ComponentType otelcol_receiver_awsecscontainermetrics = {
    .name = "otelcol.receiver.awsecscontainermetrics",
    .doc = "Reads metrics of the AWS ECS task that this program runs in.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_awsecs::Arguments>,
    .create = create<otelcol::receiver_awsecs::EcsReceiver>,
};

}  // namespace alloy
