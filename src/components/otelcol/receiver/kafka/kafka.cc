// otelcol.receiver.kafka reads telemetry from topics of Kafka as a member of a consumer group.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "components/otelcol/receiver/kafka/settings.h"
#include "components/otelcol/shared/arguments/kafka_client.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/otelcol/shared/receiving/joining_consumer.h"
#include "components/shared/kafka/topic_filter.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

class KafkaReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit KafkaReceiver(Options options) : FetchingReceiver(std::move(options), "kafka") {}

 private:
  Result<> check(const Arguments& arguments) const override {
    for (const otlp::Signal signal : otlp::all_signals) {
      TRY(const auto settings, receiver_settings_of(arguments, signal));
      TRY(kafka::TopicFilter::create(settings.group.topics, settings.group.excluded_topics));
    }
    joiners(otlp::Signal::traces).set(arguments.output.traces);
    joiners(otlp::Signal::metrics).set(arguments.output.metrics);
    joiners(otlp::Signal::logs).set(arguments.output.logs);
    return {};
  }

  Task<> receive(const Arguments* arguments, StopToken stop) override {
    const auto is_wanted = [&](otlp::Signal signal) { return forwarder().has(signal); };
    const bool are_several = std::ranges::count_if(otlp::all_signals, is_wanted) > 1;
    TaskGroup groups(options().strand, TaskGroup::Strands::shared);
    for (const otlp::Signal signal : otlp::all_signals) {
      if (!is_wanted(signal)) continue;
      Arguments own = *arguments;
      // Each signal's consumer is a member of the group, and needs an instance id of its own.
      if (are_several && !own.group_instance_id.empty()) {
        own.group_instance_id += fmt::format("-{}", otlp::name_of(signal));
      }
      groups.spawn(receive_signal(std::move(own), signal, stop));
    }
    co_await groups.join();
  }

  Task<> receive_signal(Arguments arguments, otlp::Signal signal, StopToken stop) {
    const auto* identity = options().services.find<Identity>();
    const std::string version = identity ? identity->version : "";
    auto settings = *receiver_settings_of(arguments, signal, version);  // The arguments are valid.
    settings.gatherer.may_join = [this, signal] { return joiners(signal).join_all(); };
    settings.group.gather = [this, gatherer = std::move(settings.gatherer)] {
      return std::make_unique<TelemetryGatherer>(options(), forwarder(), topics_, gatherer);
    };
    if (settings.tokens) {
      settings.group.get_token = [this, tokens = *settings.tokens](StopToken token_stop) {
        return make_token(tokens, std::move(token_stop));
      };
    }
    kafka::Group group(options(), [this](HealthState state, std::string message) {
      if (state == HealthState::healthy) {
        report_healthy(std::move(message));
      } else if (state == HealthState::unhealthy) {
        report_outage(std::move(message));
      }
    });
    if (group.update(std::move(settings.group))) co_await group.run(std::move(stop));
  }

  Task<Result<net::OAuth2Token>> make_token(KafkaTokenSource tokens, StopToken stop) {
    CO_TRY(std::string token, co_await make_kafka_token(tokens, &options(), stop));
    co_return net::OAuth2Token{.authorization = std::move(token),
                               .expires = clock().steady() + tokens.lifetime()};
  }

  Joiners& joiners(otlp::Signal signal) const { return joiners_[static_cast<size_t>(signal)]; }

  mutable std::array<Joiners, otlp::signal_count> joiners_;  // Set when arguments are checked.
  TopicSeries topics_{options()};
};

}  // namespace
}  // namespace alloy::otelcol::receiver_kafka

namespace alloy {

extern constexpr ComponentType otelcol_receiver_kafka = {
    .name = "otelcol.receiver.kafka",
    .doc = "Reads telemetry from Kafka topics.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_kafka::Arguments>,
    .create = create<otelcol::receiver_kafka::KafkaReceiver>,
};

}  // namespace alloy
