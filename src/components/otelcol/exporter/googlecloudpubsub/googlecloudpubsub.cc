// otelcol.exporter.googlecloudpubsub publishes telemetry to a topic of Google Cloud Pub/Sub, as
// cloud events that hold OTLP.
#include <map>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "components/otelcol/exporter/googlecloudpubsub/watermark.h"
#include "components/otelcol/shared/exporting/cut_to_size.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/google_client.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "net/http/body_codec.h"
#include "services/identity.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_googlecloudpubsub {
namespace {

// A request may have 10 MB (cloud.google.com/pubsub/quotas); attributes and names need some.
constexpr size_t data_bytes_max = 9'500'000;

struct WatermarkArguments {
  std::string behavior;
  Duration allowed_drift = 0s;

  static constexpr auto schema() {
    using T = WatermarkArguments;
    return fields(
        optional<&T::behavior>(
            "behavior", "current: the time of sending; earliest: the time of the oldest item."),
        optional<&T::allowed_drift>("allowed_drift",
                                    "Maximum difference from the current time; 0 means no limit."));
  }
  bool operator==(const WatermarkArguments&) const = default;
};

struct OrderingArguments {
  bool enabled = false;
  std::string from_resource_attribute;
  bool remove_resource_attribute = false;

  static constexpr auto schema() {
    using T = OrderingArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to set ordering keys."),
        optional<&T::from_resource_attribute>("from_resource_attribute",
                                              "Resource attribute that is the key."),
        optional<&T::remove_resource_attribute>(
            "remove_resource_attribute", "Whether to remove the attribute from the telemetry."));
  }
  bool operator==(const OrderingArguments&) const = default;
};

struct Arguments {
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  std::string project;
  std::string user_agent = "opentelemetry-collector-contrib {{version}}";
  std::string topic;
  std::string compression;
  std::optional<WatermarkArguments> watermark;
  std::string endpoint;
  std::string universe_domain;
  bool insecure = false;
  std::optional<OrderingArguments> ordering;
  Duration timeout = 12s;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
        optional<&T::project>("project", "Project of the topic.")
            .ignored("The name of the topic contains its project."),
        optional<&T::user_agent>(
            "user_agent",
            "Value of the header User-Agent; {{version}} is replaced by the version."),
        required<&T::topic>("topic", "Name of the topic: projects/<project>/topics/<name>."),
        optional<&T::compression>("compression", "gzip, or empty for none."),
        block<&T::watermark>("watermark", "How to set the time of messages."),
        optional<&T::endpoint>("endpoint", "Address to use instead of Google's, as host:port."),
        optional<&T::universe_domain>("universe_domain",
                                      "Domain to use instead of googleapis.com."),
        optional<&T::insecure>(
            "insecure", "Whether to connect without TLS and credentials, as emulators require."),
        block<&T::ordering>("ordering", "Ordering keys of messages."),
        optional<&T::timeout>("timeout", "Timeout for publishing."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

// Divides a batch by ordering key. The part without a key comes first.
std::map<std::string, std::string> parts_of(std::string_view encoded,
                                            const std::optional<OrderingArguments>& ordering) {
  if (!ordering || !ordering->enabled) return {{std::string(), std::string(encoded)}};
  std::map<std::string, std::string> parts;
  for (ProtobufReader resources(encoded); resources.next();) {
    Scratch scratch;
    std::string others;
    otlp::Lazy<otlp::Resource> resource(scratch);
    for (ProtobufReader fields(resources.bytes()); fields.next();) {
      if (fields.field() == 1) {
        resource = otlp::Lazy<otlp::Resource>(fields.bytes(), scratch);
      } else {
        others += fields.whole_field();
      }
    }
    const otlp::AnyValue* value =
        resource.read().attributes.find(ordering->from_resource_attribute);
    const std::string key = value == nullptr ? std::string() : value->to_text();
    if (ordering->remove_resource_attribute && value != nullptr) {
      resource.edit().attributes.remove(ordering->from_resource_attribute);
    }
    std::string changed;
    resource.append_to(changed);
    std::string whole;
    protobuf::append_bytes_field(whole, 1, changed);
    protobuf::append_bytes_field(parts[key], 1, whole + others);
  }
  return parts;
}

class PubSubSender final : public RequestSender {
 public:
  PubSubSender(std::shared_ptr<GoogleClient> client, const Arguments& arguments,
               const Options& component)
      : client_(std::move(client)),
        arguments_(arguments),
        source_(fmt::format("/opentelemetry/collector/googlecloudpubsub/{}",
                            component.services.get<Identity>().version)),
        clock_(component.clock) {}

  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    // Only the number of sent parts is kept, so a retry after a reload must split as before.
    using Ordering = std::optional<OrderingArguments>;
    const auto ordering = *request.parts_sent > 0
                              ? std::static_pointer_cast<Ordering>(*request.kept)
                              : std::make_shared<Ordering>(arguments_.ordering);
    size_t number = 0;
    for (const auto& [key, encoded] : parts_of(request.encoded, *ordering)) {
      for (const otlp::Part& part : cut_to_size(request.signal, encoded, data_bytes_max)) {
        if (number++ < *request.parts_sent) continue;
        const std::string message = publish_request(request.signal, part.encoded, key);
        const auto refusal = co_await publish(&message, stop);
        if (!request.is_done_with_part(part.items, refusal)) co_return refusal;
        *request.kept = ordering;
      }
    }
    co_return std::nullopt;
  }

 private:
  // Returns nothing if Pub/Sub accepted the message.
  Task<std::optional<Refusal>> publish(const std::string* message, StopToken stop) {
    constexpr const char* method = "/google.pubsub.v1.Publisher/Publish";
    const auto response =
        co_await client_->call(method, *message, arguments_.timeout, std::move(stop));
    if (response.status.is_ok()) co_return std::nullopt;
    co_return refusal_of(response.status);
  }

  WallTime time_of(otlp::Signal signal, std::string_view encoded) const {
    const WallTime now = clock_.wall();
    const auto& watermark = arguments_.watermark;
    if (!watermark || watermark->behavior != "earliest") return now;
    const WallTime earliest = earliest_time_of(signal, encoded, now);
    return watermark->allowed_drift > 0s ? std::max(earliest, now - watermark->allowed_drift)
                                         : earliest;
  }

  // google.pubsub.v1.PublishRequest with one message.
  std::string publish_request(otlp::Signal signal, std::string_view encoded,
                              const std::string& ordering_key) const {
    ProtobufWriter message;
    std::map<std::string, std::string> attributes = {
        {"ce-specversion", "1.0"},
        {"ce-id", random_uuid()},
        {"ce-source", source_},
        {"ce-time", format_rfc3339(time_of(signal, encoded))},
        {"ce-type", fmt::format("org.opentelemetry.otlp.{}.v1", otlp::name_of(signal))},
        {"content-type", "application/protobuf"}};
    std::string packed;
    if (arguments_.compression == "gzip") {
      packed = net::pack_body("gzip", encoded, 0).value_or("");
      if (!packed.empty()) attributes["content-encoding"] = "gzip";
    }
    message.text(1, packed.empty() ? encoded : packed);
    for (const auto& [name, value] : attributes) {
      ProtobufWriter entry;
      entry.text(1, name);
      entry.text(2, value);
      message.message(2, entry);
    }
    if (!ordering_key.empty()) message.text(5, ordering_key);
    ProtobufWriter request;
    request.text(1, arguments_.topic);
    request.message(2, message);
    return request.bytes();
  }

  const std::shared_ptr<GoogleClient> client_;
  const Arguments arguments_;
  const std::string source_;
  Clock& clock_;
};

Result<> check_arguments(const Arguments& arguments) {
  const std::vector<std::string_view> parts = split(arguments.topic, '/');
  const bool is_topic = parts.size() == 4 && parts[0] == "projects" && !parts[1].empty() &&
                        parts[2] == "topics" && !parts[3].empty();
  if (!is_topic) {
    return fail(
        fmt::format("topic '{}' is not a valid format, use "
                    "'projects/<project_id>/topics/<name>'",
                    arguments.topic));
  }
  if (!arguments.compression.empty() && arguments.compression != "gzip") {
    return fail(
        fmt::format("compression {} is not supported. supported compression formats are "
                    "gzip, or empty for none",
                    arguments.compression));
  }
  const auto& watermark = arguments.watermark;
  if (watermark && !watermark->behavior.empty() && watermark->behavior != "current" &&
      watermark->behavior != "earliest") {
    return fail("watermark behavior has to be current or earliest");
  }
  const auto& ordering = arguments.ordering;
  if (ordering && ordering->enabled && ordering->from_resource_attribute.empty()) {
    return fail("'from_resource_attribute' is required if ordering is enabled");
  }
  return {};
}

class GoogleCloudPubSubExporter final : public ExporterComponent<Arguments> {
 public:
  explicit GoogleCloudPubSubExporter(Options options)
      : ExporterComponent(std::move(options), "googlecloudpubsub") {}

 private:
  Result<> check(const Arguments& arguments) const override { return check_arguments(arguments); }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    destination.add_url(arguments.topic);
    destination.add_tenant(arguments.project);
  }

  // Requests that are sent side by side can overtake each other.
  SignalQueue::Settings queue_settings(const Arguments& arguments,
                                       std::shared_ptr<RequestSender> sender) override {
    SignalQueue::Settings settings =
        ExporterComponent::queue_settings(arguments, std::move(sender));
    if (arguments.ordering && arguments.ordering->enabled && !settings.queue.num_consumers)
      settings.queue.num_consumers = 1;
    return settings;
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const std::string domain =
        arguments.universe_domain.empty() ? "googleapis.com" : arguments.universe_domain;
    const bool is_own = !arguments.endpoint.empty();
    TRY(auto client,
        GoogleClient::create(
            {.endpoint = is_own ? arguments.endpoint : fmt::format("pubsub.{}:443", domain),
             .is_plain = is_own && arguments.insecure,
             .user_agent = arguments.user_agent,
             .scope = "https://www.googleapis.com/auth/pubsub"},
            options()));
    return BoundedSender::passing_otlp(
        std::make_shared<PubSubSender>(std::move(client), arguments, options()));
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_googlecloudpubsub

namespace alloy {

extern constexpr ComponentType otelcol_exporter_googlecloudpubsub = {
    .name = "otelcol.exporter.googlecloudpubsub",
    .doc = "Publishes telemetry to a topic of Google Cloud Pub/Sub.",
    .stability = Stability::generally_available,
    .is_community = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_googlecloudpubsub::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_googlecloudpubsub::GoogleCloudPubSubExporter>,
    .check_start = start_check<otelcol::exporter_googlecloudpubsub::Arguments,
                               otelcol::exporter_googlecloudpubsub::check_arguments>,
};

}  // namespace alloy
