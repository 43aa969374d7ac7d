// prometheus.exporter.kafka exposes the topics of a Kafka cluster and how far its consumers are.
#include <algorithm>

#include <fmt/format.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "base/text.h"
#include "components/prometheus/exporter/kafka/lag.h"
#include "components/shared/exporter/client_library.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/kafka/library.h"
#include "text/patterns/search_expression.h"

namespace alloy::prometheus::exporter_kafka {
namespace {

using kafka::ClusterState;
using kafka::Settings;

constexpr const char* no_kerberos_passwords =
    "gssapi_kerberos_auth_type \"userAuth\" is not supported: use a keytab";

struct Arguments {
  std::string instance;
  std::vector<std::string> kafka_uris;
  bool use_sasl = false;
  bool use_sasl_handshake = true;
  std::string sasl_username;
  Secret sasl_password;
  std::string sasl_mechanism;
  bool sasl_disable_pafx_fast = false;
  bool use_tls = false;
  std::string tls_server_name;
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  bool insecure_skip_verify = false;
  std::string kafka_version = "2.0.0";
  bool use_zookeeper_lag = false;
  std::vector<std::string> zookeeper_uris;
  std::string kafka_cluster_name;
  std::string metadata_refresh_interval = "1m";
  std::string gssapi_service_name;
  std::string gssapi_kerberos_config_path;
  std::string gssapi_realm;
  std::string gssapi_key_tab_path;
  std::string gssapi_kerberos_auth_type;
  bool offset_show_all = true;
  int topic_workers = 100;
  bool allow_concurrency = true;
  bool allow_auto_topic_creation = false;
  int max_offsets = 1000;
  int prune_interval_seconds = 30;
  std::string topics_filter_regex = ".*";
  std::string topics_exclude_regex = "^$";
  std::string groups_filter_regex = ".*";
  std::string groups_exclude_regex = "^$";

  static constexpr auto schema();
  std::vector<FieldError> check_strictly() const {
    if (!use_sasl || sasl_mechanism != "gssapi" || gssapi_kerberos_auth_type != "userAuth")
      return {};
    return {{"gssapi_kerberos_auth_type", no_kerberos_passwords}};
  }
  Result<> validate() const {
    if (!instance.empty() || kafka_uris.size() <= 1) return {};
    return fail(fmt::format(
        "an automatic value for `instance` cannot be determined from {} kafka servers, manually "
        "provide one for this component",
        kafka_uris.size()));
  }
};

constexpr auto Arguments::schema() {
  using T = Arguments;
  return fields(
      optional<&T::instance>("instance",
                             "Value of the label instance; required if there are several brokers."),
      optional<&T::kafka_uris>("kafka_uris", "Addresses of the brokers, as host:port."),
      optional<&T::use_sasl>("use_sasl", "Whether to authenticate with SASL."),
      optional<&T::use_sasl_handshake>("use_sasl_handshake",
                                       "Whether to begin SASL with a handshake.")
          .ignored("All brokers require a handshake."),
      optional<&T::sasl_username>("sasl_username", "User name."),
      optional<&T::sasl_password>("sasl_password", "Password."),
      optional<&T::sasl_mechanism>("sasl_mechanism",
                                   "plain, scram-sha256, scram-sha512 or gssapi."),
      optional<&T::sasl_disable_pafx_fast>("sasl_disable_pafx_fast",
                                           "Whether to disable FAST in Kerberos.")
          .ignored("The configuration of Kerberos decides."),
      optional<&T::use_tls>("use_tls", "Whether to use TLS."),
      optional<&T::tls_server_name>(
          "tls_server_name",
          "Name that the brokers' certificates may contain instead of their addresses."),
      optional<&T::ca_file>("ca_file", "Path of a file with certificate authorities."),
      optional<&T::cert_file>("cert_file", "Path of the client certificate."),
      optional<&T::key_file>("key_file", "Path of the private key."),
      optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                         "Whether to accept any certificate of the brokers."),
      optional<&T::kafka_version>("kafka_version", "Version of the brokers.")
          .ignored("Brokers report the versions that they support."),
      optional<&T::use_zookeeper_lag>("use_zookeeper_lag",
                                      "Whether to read offsets from ZooKeeper.")
          .ignored("Offsets are read only from Kafka."),
      optional<&T::zookeeper_uris>("zookeeper_uris", "Addresses of ZooKeeper.")
          .ignored("Offsets are read only from Kafka."),
      optional<&T::kafka_cluster_name>("kafka_cluster_name",
                                       "Labels to add to all metrics: name=value,name=value."),
      optional<&T::metadata_refresh_interval>("metadata_refresh_interval",
                                              "How often to request the topics.")
          .ignored("Each scrape requests the topics."),
      optional<&T::gssapi_service_name>("gssapi_service_name",
                                        "Kerberos service name of the brokers."),
      optional<&T::gssapi_kerberos_config_path>(
          "gssapi_kerberos_config_path",
          "Path of the Kerberos configuration for getting the first ticket."),
      optional<&T::gssapi_realm>("gssapi_realm", "Kerberos realm."),
      optional<&T::gssapi_key_tab_path>("gssapi_key_tab_path", "Path of the keytab."),
      optional<&T::gssapi_kerberos_auth_type>("gssapi_kerberos_auth_type",
                                              "keytabAuth; userAuth (with a password) is refused."),
      optional<&T::offset_show_all>("offset_show_all",
                                    "Whether to include partitions without a consumer."),
      optional<&T::topic_workers>("topic_workers", "Number of topics to request side by side.")
          .ignored("All topics are requested together."),
      optional<&T::allow_concurrency>("allow_concurrency", "Whether scrapes may run in parallel.")
          .ignored("Scrapes can always run in parallel."),
      optional<&T::allow_auto_topic_creation>("allow_auto_topic_creation",
                                              "Whether requests may create topics.")
          .ignored("Requesting all topics creates none."),
      optional<&T::max_offsets>("max_offsets",
                                "Number of offsets to remember for estimating the lag in seconds."),
      optional<&T::prune_interval_seconds>(
          "prune_interval_seconds",
          "Time after which the offsets of deleted partitions are forgotten, in seconds."),
      optional<&T::topics_filter_regex>("topics_filter_regex",
                                        "Regular expression for topics to include."),
      optional<&T::topics_exclude_regex>("topics_exclude_regex",
                                         "Regular expression for topics to exclude."),
      optional<&T::groups_filter_regex>("groups_filter_regex",
                                        "Regular expression for consumer groups to include."),
      optional<&T::groups_exclude_regex>("groups_exclude_regex",
                                         "Regular expression for consumer groups to exclude."));
}

struct Filters {
  SearchExpression topics;
  SearchExpression topics_excluded;
  SearchExpression groups;
  SearchExpression groups_excluded;

  bool has_topic(std::string_view name) const {
    return topics.matches(name) && !topics_excluded.matches(name);
  }
  bool has_group(std::string_view name) const {
    return groups.matches(name) && !groups_excluded.matches(name);
  }
};

using OwnedLabels = std::vector<std::pair<std::string, std::string>>;

// The working state for a set of arguments.
struct Plan {
  Arguments arguments;
  Settings settings;
  Filters filters;
  OwnedLabels labels;
};

class Kafka final : public MetricsSource {
 public:
  Kafka(Plan plan, const Options& options)
      : plan_(std::move(plan)),
        history_(static_cast<size_t>(std::max(plan_.arguments.max_offsets, 2))),
        blocking_(options.executor.blocking()),
        problems_(options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Task<Result<ClusterState>> read(Scrape scrape);
  void add(MetricKind kind, std::string_view name, std::string_view help, Metrics::Pairs labels,
           double value, Metrics& out) const;
  void gauge(std::string_view name, std::string_view help, Metrics::Pairs labels, double value,
             Metrics& out) const {
    add(MetricKind::gauge, name, help, labels, value, out);
  }
  void add_topics(const ClusterState& state, Metrics& out) const;
  void add_groups(const ClusterState& state, Metrics& out);
  void add_lag(const std::string& group, const PartitionKey& key, int64_t committed, WallTime now,
               Metrics& out) const REQUIRES(mutex_);

  const Plan plan_;
  Mutex mutex_;
  OffsetHistory history_ GUARDED_BY(mutex_);
  const AnyExecutor blocking_;
  Problems problems_;
};

Task<Result<ClusterState>> Kafka::read(Scrape scrape) {
  CO_TRY(co_await kafka::reach_any_broker(plan_.arguments.kafka_uris, blocking_, scrape.deadline,
                                          scrape.stop));
  co_return co_await run_on_own_thread([this, &scrape] {
    const Arguments& arguments = plan_.arguments;
    return kafka::read_cluster(
        {.settings = plan_.settings,
         .server_name = arguments.insecure_skip_verify ? "" : arguments.tls_server_name,
         .deadline = scrape.deadline,
         .is_wanted_topic = std::bind_front(&Filters::has_topic, &plan_.filters),
         .is_wanted_group = std::bind_front(&Filters::has_group, &plan_.filters)});
  });
}

void Kafka::add(MetricKind kind, std::string_view name, std::string_view help,
                Metrics::Pairs labels, double value, Metrics& out) const {
  std::vector<LabelView> all(labels.begin(), labels.end());
  all.insert(all.end(), plan_.labels.begin(), plan_.labels.end());
  out.add(kind, fmt::format("kafka_{}", name), help, all, value);
}

void Kafka::add_topics(const ClusterState& state, Metrics& out) const {
  gauge("brokers", "Number of Brokers in the Kafka Cluster.", {},
        static_cast<double>(state.brokers.size()), out);
  for (const kafka::Broker& broker : state.brokers)
    gauge("broker_info", "Information about the Kafka Broker.",
          {{"id", std::to_string(broker.id)}, {"address", broker.address}}, 1, out);
  std::map<std::string_view, double> counts;
  for (const auto& [key, partition] : state.partitions) {
    ++counts[key.first];
    const std::string number = std::to_string(key.second);
    const Metrics::Pairs labels = {{"topic", key.first}, {"partition", number}};
    const auto replicas = static_cast<double>(partition.replicas.size());
    const auto in_sync = static_cast<double>(partition.in_sync);
    const bool is_preferred =
        !partition.replicas.empty() && partition.replicas.front() == partition.leader;
    gauge("topic_partition_leader", "Leader Broker ID of this Topic/Partition", labels,
          partition.leader, out);
    if (partition.newest >= 0)
      gauge("topic_partition_current_offset", "Current Offset of a Broker at Topic/Partition",
            labels, static_cast<double>(partition.newest), out);
    if (partition.oldest >= 0)
      gauge("topic_partition_oldest_offset", "Oldest Offset of a Broker at Topic/Partition", labels,
            static_cast<double>(partition.oldest), out);
    gauge("topic_partition_replicas", "Number of Replicas for this Topic/Partition", labels,
          replicas, out);
    gauge("topic_partition_in_sync_replica", "Number of In-Sync Replicas for this Topic/Partition",
          labels, in_sync, out);
    gauge("topic_partition_leader_is_preferred",
          "1 if Topic/Partition is using the Preferred Broker", labels, is_preferred ? 1 : 0, out);
    gauge("topic_partition_under_replicated_partition", "1 if Topic/Partition is under Replicated",
          labels, in_sync < replicas ? 1 : 0, out);
  }
  for (const auto& [topic, count] : counts)
    gauge("topic_partitions", "Number of partitions for this Topic", {{"topic", topic}}, count,
          out);
}

void Kafka::add_lag(const std::string& group, const PartitionKey& key, int64_t committed,
                    WallTime now, Metrics& out) const {
  const auto lag = history_.lag(key, committed, now);
  if (!lag) return;
  const std::string number = std::to_string(key.second);
  const Metrics::Pairs labels = {
      {"consumergroup", group}, {"topic", key.first}, {"partition", number}};
  gauge("consumer_lag_millis",
        "Current approximation of consumer lag for a ConsumerGroup at Topic/Partition", labels,
        std::chrono::duration<double, std::milli>(lag->behind).count(), out);
  if (lag->kind == LagKind::interpolated)
    gauge("consumer_lag_interpolation",
          "Indicates that a consumer group lag estimation used interpolation", labels, 1, out);
  if (lag->kind == LagKind::extrapolated)
    gauge("consumer_lag_extrapolation",
          "Indicates that a consumer group lag estimation used extrapolation", labels, 1, out);
}

void Kafka::add_groups(const ClusterState& state, Metrics& out) {
  const WallTime now = real_clock().wall();
  const MutexLock lock(mutex_);
  for (const auto& [key, partition] : state.partitions)
    if (partition.newest >= 0) history_.add(key, partition.newest, now);
  history_.forget_before(now - std::chrono::seconds(plan_.arguments.prune_interval_seconds) - 1min);
  for (const auto& [name, group] : state.groups) {
    gauge("consumergroup_members", "Amount of members in a consumer group",
          {{"consumergroup", name}}, static_cast<double>(group.members), out);
    struct Sums {
      double current = 0;
      double missing = 0;
    };
    // The totals of each topic for which the consumer group has committed offsets.
    std::map<std::string_view, Sums> sums;
    for (const auto& [key, offset] : group.committed)
      if (plan_.arguments.offset_show_all || group.assigned.contains(key))
        sums.try_emplace(key.first);
    for (const auto& [key, partition] : state.partitions) {
      const auto topic = sums.find(key.first);
      if (topic == sums.end() || partition.newest < 0) continue;
      if (!plan_.arguments.offset_show_all && !group.assigned.contains(key)) continue;
      const auto found = group.committed.find(key);
      const bool is_known = found != group.committed.end();
      const int64_t committed = is_known ? found->second : -1;
      const int64_t missing = is_known ? partition.newest - committed : -1;
      const std::string number = std::to_string(key.second);
      const Metrics::Pairs labels = {
          {"consumergroup", name}, {"topic", key.first}, {"partition", number}};
      gauge("consumergroup_current_offset", "Current Offset of a ConsumerGroup at Topic/Partition",
            labels, static_cast<double>(committed), out);
      gauge("consumergroup_uncommitted_offsets",
            "Current Approximate count of uncommitted offsets for a ConsumerGroup at "
            "Topic/Partition",
            labels, static_cast<double>(missing), out);
      if (!is_known) continue;
      topic->second.current += static_cast<double>(committed);
      topic->second.missing += static_cast<double>(missing);
      add_lag(name, key, committed, now, out);
    }
    for (const auto& [topic, sum] : sums) {
      gauge("consumergroup_current_offset_sum",
            "Current Offset of a ConsumerGroup at Topic for all partitions",
            {{"consumergroup", name}, {"topic", topic}}, sum.current, out);
      gauge("consumergroup_uncommitted_offsets_sum",
            "Current Approximate count of uncommitted offsets for a ConsumerGroup at Topic for all "
            "partitions",
            {{"consumergroup", name}, {"topic", topic}}, sum.missing, out);
    }
  }
}

Task<Result<>> Kafka::collect(Scrape scrape, Metrics* out) {
  const auto state = co_await read(std::move(scrape));
  problems_.note("the cluster", state ? Result<>() : Result<>(std::unexpected(state.error())));
  add_topics(state.value_or(ClusterState()), *out);
  if (!state) co_return Result<>();
  problems_.note("the consumer groups", state->groups_read);
  add_groups(*state, *out);
  co_return Result<>();
}

Result<kafka::Sasl> sasl_of(const Arguments& arguments) {
  const std::string& mechanism = arguments.sasl_mechanism;
  kafka::Sasl sasl{.mechanism = "PLAIN",
                   .user = arguments.sasl_username,
                   .password = arguments.sasl_password.value};
  if (mechanism == "gssapi") {
    if (arguments.gssapi_kerberos_auth_type == "userAuth") return fail(no_kerberos_passwords);
    sasl.mechanism = "GSSAPI";
    sasl.kerberos = {.service_name = arguments.gssapi_service_name,
                     .realm = arguments.gssapi_realm,
                     .keytab_file = arguments.gssapi_key_tab_path,
                     .config_file = arguments.gssapi_kerberos_config_path};
    return sasl;
  }
  if (sasl.user.empty() || sasl.password.empty())
    return fail("SASL is enabled but username or password was not provided");
  if (mechanism == "scram-sha256") sasl.mechanism = "SCRAM-SHA-256";
  if (mechanism == "scram-sha512") sasl.mechanism = "SCRAM-SHA-512";
  if (sasl.mechanism == "PLAIN" && !mechanism.empty() && mechanism != "plain")
    return fail("invalid sasl mechanism \"" + mechanism +
                "\": can only be \"scram-sha256\", "
                "\"scram-sha512\", \"gssapi\" or \"plain\"");
  return sasl;
}

Result<Settings> make_settings(const Arguments& arguments) {
  std::string servers;
  for (const std::string& address : arguments.kafka_uris)
    servers += (servers.empty() ? "" : ",") + address;
  Settings settings = {{"bootstrap.servers", servers}, {"client.id", "kafka_exporter"}};
  kafka::Security security;
  if (arguments.use_sasl) {
    TRY(security.sasl, sasl_of(arguments));
  }
  if (arguments.use_tls) {
    security.tls = {.ca_file = arguments.ca_file,
                    .cert_file = arguments.cert_file,
                    .key_file = arguments.key_file,
                    .insecure_skip_verify = arguments.insecure_skip_verify};
  }
  TRY(kafka::add_security(security, settings));
  return settings;
}

// Accepts versions such as "2.0.0", and those before 1.0, which have four numbers.
bool is_version(std::string_view text) {
  const auto parts = split(text, '.');
  return parts.size() >= 3 && parts.size() <= 4 && std::ranges::all_of(parts, [](auto part) {
           return !part.empty() && part.find_first_not_of("0123456789") == part.npos;
         });
}

Result<Filters> make_filters(const Arguments& arguments) {
  TRY(auto topics, SearchExpression::create(arguments.topics_filter_regex));
  TRY(auto topics_excluded, SearchExpression::create(arguments.topics_exclude_regex));
  TRY(auto groups, SearchExpression::create(arguments.groups_filter_regex));
  TRY(auto groups_excluded, SearchExpression::create(arguments.groups_exclude_regex));
  return Filters{std::move(topics), std::move(topics_excluded), std::move(groups),
                 std::move(groups_excluded)};
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  if (arguments.kafka_uris.empty() || arguments.kafka_uris.front().empty())
    return fail("empty kafka_uris provided");
  if (!is_version(arguments.kafka_version))
    return fail("could not instantiate kafka lag exporter: invalid version `" +
                arguments.kafka_version + "`");
  if (arguments.use_zookeeper_lag)
    options.logger.warn("offsets that consumers keep in ZooKeeper are not shown",
                        {{"argument", "use_zookeeper_lag"}});
  TRY(Settings settings, make_settings(arguments));
  const Result<> loaded = kafka::load_library();
  report_client_library(loaded, options);
  if (loaded) TRY(kafka::check_settings(settings));
  TRY(Filters filters, make_filters(arguments));
  OwnedLabels labels;
  for (const std::string_view label : split(arguments.kafka_cluster_name, ',')) {
    const size_t equals = label.find('=');
    if (equals != label.npos)
      labels.emplace_back(label.substr(0, equals), label.substr(equals + 1));
  }
  const std::string instance =
      arguments.instance.empty() ? arguments.kafka_uris.front() : arguments.instance;
  return Exporter{.instance = instance,
                  .source = std::make_shared<Kafka>(Plan{std::move(arguments), std::move(settings),
                                                         std::move(filters), std::move(labels)},
                                                    options),
                  .program = "kafka_exporter"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_kafka

namespace alloy {

extern constexpr ComponentType prometheus_exporter_kafka =
    exporter_type<prometheus::exporter_kafka::Arguments, prometheus::exporter_kafka::make>(
        "prometheus.exporter.kafka",
        "Exports the topics of a Kafka cluster and the lag of its consumer groups.");

}  // namespace alloy
