// otelcol.receiver.kafkametrics reports the brokers, topics and consumer groups of a Kafka cluster.
#include "base/contains.h"
#include "components/otelcol/receiver/kafkametrics/catalog.h"
#include "components/otelcol/receiver/kafkametrics/cluster_metrics.h"
#include "components/otelcol/shared/arguments/kafka_client.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"

namespace alloy::otelcol::receiver_kafkametrics {
namespace {

enum class Subject : unsigned char { brokers, topics, consumers };
constexpr auto enum_names(Subject) {
  return std::array{EnumName{Subject::brokers, "brokers"}, EnumName{Subject::topics, "topics"},
                    EnumName{Subject::consumers, "consumers"}};
}

struct Arguments {
  std::vector<Subject> scrapers;
  std::vector<std::string> brokers = {"localhost:9092"};
  std::string protocol_version = "2.1.0";
  std::string client_id = "otel-metrics-receiver";
  std::string cluster_alias;
  std::string topic_match = "^[^_].*$";
  std::string group_match = ".*";
  std::optional<KafkaAuthenticationArguments> authentication;
  std::optional<TlsClientArguments> tls;
  ScrapeSchedule timing;
  Switches switches;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::scrapers>("scrapers", "What to report: `brokers`, `topics`, `consumers`."),
        optional<&T::brokers>("brokers", "Addresses of brokers."),
        optional<&T::protocol_version>("protocol_version", "Version of Kafka's protocol.")
            .ignored("Brokers report the versions that they support."),
        optional<&T::client_id>("client_id", "Name of the client for the brokers."),
        optional<&T::cluster_alias>("cluster_alias", "Value of `kafka.cluster.alias`."),
        optional<&T::topic_match>("topic_match", "Regular expression for topics to report."),
        optional<&T::group_match>("group_match", "Regular expression for groups to report."),
        block<&T::authentication>("authentication", "Credentials for the brokers."),
        block<&T::tls>("tls", "Connects with TLS."), inlined<&T::timing>(), inlined<&T::switches>(),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    if (scrapers.empty()) return fail("scrapers must not be empty", ErrorKind::invalid);
    TRY(SearchExpression::create(topic_match));
    TRY(SearchExpression::create(group_match));
    TRY(timing.validate());
    return switches.check(catalog);
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
  bool has(Subject subject) const { return contains(scrapers, subject); }
  Result<KafkaClientSettings> client_settings() const {
    return kafka_client_settings_of({.brokers = brokers,
                                     .protocol_version = protocol_version,
                                     .client_id = client_id,
                                     .conn_idle_timeout = 0s,
                                     .metadata = std::nullopt,
                                     .authentication = authentication,
                                     .tls = tls});
  }
};

class KafkaScraper {
 public:
  using Arguments = receiver_kafkametrics::Arguments;
  static constexpr std::string_view type = "kafka_metrics";

  static Result<> check(const Arguments& arguments) {
    TRY(arguments.client_settings());
    return {};
  }

  KafkaScraper(const Options& options, Arguments arguments)
      : options_(options),
        arguments_(std::move(arguments)),
        identity_(identity_of(options)),
        start_(options.clock.wall()) {}

  Task<Scraped> scrape(StopToken stop) {
    SwitchedMetricsBuilder builder(catalog, arguments_.switches,
                                   {identity_.version, start_, options_.clock.wall()});
    const auto state = co_await read(&builder, std::move(stop));
    if (!state) co_return Scraped::of(std::unexpected(state.error()));
    builder.begin_resource({{"kafka.cluster.alias", arguments_.cluster_alias}});
    if (!state->id.empty()) builder.add_to_resource("kafka.cluster.id", state->id);
    if (arguments_.has(Subject::brokers)) add_brokers(*state, builder);
    if (arguments_.has(Subject::topics)) add_topics(*state, builder);
    if (arguments_.has(Subject::consumers)) add_consumers(*state, builder);
    Scraped scraped = {.metrics = builder.build()};
    scraped.note("settings", state->settings_read);
    scraped.note("consumers", state->groups_read);
    co_return scraped;
  }

 private:
  // The metrics enabled in `builder` decide which requests are sent.
  Task<Result<kafka::ClusterState>> read(const SwitchedMetricsBuilder* builder, StopToken stop) {
    // Once a broker answers, nothing interrupts the library, so this also limits a stop.
    const Duration timeout = arguments_.timing.timeout > 0s ? arguments_.timing.timeout : 10s;
    const SteadyTime deadline = real_clock().steady() + timeout;
    CO_TRY(co_await kafka::reach_any_broker(arguments_.brokers, options_.executor.blocking(),
                                            deadline, stop));
    CO_TRY(KafkaClientSettings client, arguments_.client_settings());
    CO_TRY(const auto topics, SearchExpression::create(arguments_.topic_match));
    CO_TRY(const auto groups, SearchExpression::create(arguments_.group_match));
    const bool needs_topics = arguments_.has(Subject::topics) || arguments_.has(Subject::consumers);
    kafka::ReadOptions reading = {
        .settings = std::move(client.library),
        .deadline = deadline,
        .is_wanted_topic =
            [&](std::string_view name) { return needs_topics && topics.matches(name); },
        .reads_broker_settings =
            arguments_.has(Subject::brokers) && builder->wants("kafka.broker.log_retention_period"),
        .reads_topic_settings = arguments_.has(Subject::topics) &&
                                (builder->wants("kafka.topic.log_retention_period") ||
                                 builder->wants("kafka.topic.log_retention_size") ||
                                 builder->wants("kafka.topic.min_insync_replicas")),
        .stop = stop};
    if (arguments_.has(Subject::consumers))
      reading.is_wanted_group = [&](std::string_view name) { return groups.matches(name); };
    if (client.tokens) {
      CO_TRY(reading.token, co_await make_kafka_token(*client.tokens, &options_, stop));
    }
    co_return co_await run_on_own_thread([&] { return kafka::read_cluster(reading); });
  }

  const Options& options_;
  const Arguments arguments_;
  const Identity identity_;
  const WallTime start_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_kafkametrics

namespace alloy {

extern constexpr ComponentType otelcol_receiver_kafkametrics = {
    .name = "otelcol.receiver.kafkametrics",
    .doc = "Reports the brokers, topics and consumer groups of a Kafka cluster.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_kafkametrics::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_kafkametrics::KafkaScraper>>,
};

}  // namespace alloy
