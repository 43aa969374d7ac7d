// otelcol.exporter.kafka writes telemetry to topics of Kafka.
#include "components/otelcol/exporter/kafka/message_sender.h"
#include "components/otelcol/exporter/kafka/settings.h"
#include "components/otelcol/shared/arguments/kafka_client.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/shared/outgoing/storage/owners.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

// The library joins the requests for several topics again, so they have to be under way together.
constexpr int64_t topics_at_once = 256;

class KafkaExporter final : public ExporterComponent<Arguments> {
 public:
  explicit KafkaExporter(Options options) : ExporterComponent(std::move(options), "kafka") {}

 private:
  Result<> check(const Arguments& arguments) const override {
    TRY(producer_settings_of(arguments));
    return {};
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    for (const std::string& broker : std::set(arguments.brokers.begin(), arguments.brokers.end()))
      destination.add_url(broker);
    destination.add_url(arguments.topic);
    for (const auto* signal : {&arguments.logs, &arguments.metrics, &arguments.traces})
      if (*signal) destination.add_url((*signal)->topic);
    if (arguments.tls) add_certificate(destination, arguments.tls->settings);
    if (!arguments.authentication) return;
    const auto& [plaintext, sasl, tls, kerberos] = *arguments.authentication;
    if (plaintext) destination.add_account(plaintext->username);
    if (sasl) destination.add_account(sasl->username);
    if (sasl && sasl->oauthbearer_token_source)
      sasl->oauthbearer_token_source->identify(destination);
    if (kerberos) destination.add_account(kerberos->username);
    if (kerberos) add_owner(destination, {kerberos->realm});
    if (tls) add_certificate(destination, tls->settings);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto settings, producer_settings_of(arguments));
    KafkaSender::SettingsOfSignals signals;
    for (size_t i = 0; i < signals.size(); ++i) {
      const auto signal = static_cast<otlp::Signal>(i);
      TRY(signals[i], message_settings_of(arguments, signal));
    }
    const auto wish = std::make_shared<Event>();
    TRY(auto producer,
        Producer::open(
            {.settings = std::move(settings.library),
             .partitioning = settings.partitioning,
             .creates_topics =
                 arguments.producer.value_or(ProducerArguments()).allow_auto_topic_creation,
             .wants_tokens = settings.tokens.has_value(),
             .on_token_wanted = [wish] { wish->notify(); },
             .logger = logger(),
             .metrics = options().metrics,
             .blocking = options().executor.blocking()}));
    sender_ = std::make_shared<KafkaSender>(std::move(producer), std::move(signals));
    tokens_ = settings.tokens;
    token_wanted_ = wish;
    changed_.notify();
    return BoundedSender::writing(sender_);
  }

  SignalQueue::Settings queue_settings(const Arguments& arguments,
                                       std::shared_ptr<RequestSender> sender) override {
    SignalQueue::Settings settings =
        ExporterComponent::queue_settings(arguments, std::move(sender));
    if (arguments.topic_from_attribute.empty()) return settings;
    settings.place_attributes = {arguments.topic_from_attribute};
    if (!settings.queue.num_consumers) settings.queue.num_consumers = topics_at_once;
    return settings;
  }

  // Gives tokens to producers that ask for them.
  Task<> support(StopToken stop) override {
    while (!stop.stop_requested()) {
      if (!tokens_) {
        co_await changed_.wait(stop);
        continue;
      }
      const auto wish = token_wanted_;
      const auto sender = sender_;
      const KafkaTokenSource tokens = *tokens_;
      // New arguments create a new producer, whose token requests are noticed within this time.
      constexpr Duration look_interval = 1s;
      if (co_await wish->wait(stop, look_interval) != Wake::notified) continue;
      const auto token = co_await make_kafka_token(tokens, &options(), stop);
      if (token) {
        sender->producer().set_token(*token, clock().wall() + tokens.lifetime());
      } else {
        sender->producer().refuse_token(token.error().message());
      }
    }
  }

  std::shared_ptr<KafkaSender> sender_;
  std::optional<KafkaTokenSource> tokens_;
  std::shared_ptr<Event> token_wanted_;
  Event changed_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_kafka

namespace alloy {

extern constexpr ComponentType otelcol_exporter_kafka = {
    .name = "otelcol.exporter.kafka",
    .doc = "Writes telemetry to Kafka topics.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_kafka::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_kafka::KafkaExporter>,
};

}  // namespace alloy
