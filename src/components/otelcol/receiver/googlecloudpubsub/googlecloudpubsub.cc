// otelcol.receiver.googlecloudpubsub receives telemetry from a subscription of Google Cloud Pub/Sub
// (cloud.google.com/pubsub/docs/reference/rpc/google.pubsub.v1).
#include <map>

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "components/otelcol/shared/exporting/google_client.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "net/http/body_codec.h"

namespace alloy::otelcol::receiver_googlecloudpubsub {
namespace {

// The limit for a decompressed message. Compressed, it has at most 10 MB.
constexpr size_t message_bytes_max = 64 << 20;
constexpr size_t answer_bytes_max = 32 << 20;
constexpr std::string_view transport = "pubsub";

struct FlowControlArguments {
  Duration trigger_ack_batch_duration = 10s;
  Duration stream_ack_deadline = 60s;
  int64_t max_outstanding_messages = 0;
  int64_t max_outstanding_bytes = 0;

  static constexpr auto schema() {
    using T = FlowControlArguments;
    return fields(
        optional<&T::trigger_ack_batch_duration>("trigger_ack_batch_duration",
                                                 "Longest time to gather acknowledgements.")
            .ignored("Messages are acknowledged as soon as they are durable."),
        optional<&T::stream_ack_deadline>(
            "stream_ack_deadline", "Time after which Pub/Sub sends unacknowledged messages again."),
        optional<&T::max_outstanding_messages>(
            "max_outstanding_messages",
            "Maximum number of unacknowledged messages; 0 means no limit."),
        optional<&T::max_outstanding_bytes>(
            "max_outstanding_bytes", "Maximum number of unacknowledged bytes; 0 means no limit."));
  }
  bool operator==(const FlowControlArguments&) const = default;
};

struct Arguments {
  std::string project;
  std::string user_agent = "opentelemetry-collector-contrib {{version}}";
  std::string endpoint;
  std::string universe_domain;
  bool insecure = false;
  std::string subscription;
  std::string encoding;
  std::string compression;
  bool ignore_encoding_error = false;
  std::string client_id;
  Duration timeout = 12s;
  FlowControlArguments flow_control;
  DebugMetricsArguments debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::project>("project", "Project of the subscription.")
            .ignored("The name of the subscription contains its project."),
        optional<&T::user_agent>(
            "user_agent",
            "Value of the header User-Agent; {{version}} is replaced by the version."),
        optional<&T::endpoint>("endpoint", "Address to use instead of Google's, as host:port."),
        optional<&T::universe_domain>("universe_domain",
                                      "Domain to use instead of googleapis.com."),
        optional<&T::insecure>(
            "insecure", "Whether to connect without TLS and credentials, as emulators require."),
        required<&T::subscription>(
            "subscription", "Name of the subscription: projects/<project>/subscriptions/<name>."),
        optional<&T::encoding>("encoding",
                               "Encoding of messages that don't state theirs: otlp_proto_trace, "
                               "otlp_proto_metric or otlp_proto_log."),
        optional<&T::compression>("compression",
                                  "Compression of messages that don't state theirs: gzip."),
        optional<&T::ignore_encoding_error>(
            "ignore_encoding_error",
            "Whether to drop unreadable messages. Otherwise, they are delivered again."),
        optional<&T::client_id>(
            "client_id",
            "Client id that lets Pub/Sub keep the order of messages across connections."),
        optional<&T::timeout>("timeout", "Timeout for requests.")
            .ignored("The connection stays open."),
        block<&T::flow_control>("flow_control", "Limits for unacknowledged messages."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const {
    const std::vector<std::string_view> parts = split(subscription, '/');
    if (parts.size() < 4 || parts[0] != "projects" || parts[1].empty() ||
        parts[2] != "subscriptions") {
      return fail(fmt::format("subscription '{}' is not a valid format, use "
                              "'projects/<project_id>/subscriptions/<name>'",
                              subscription),
                  ErrorKind::invalid);
    }
    if (!compression.empty() && compression != "gzip") {
      return fail(fmt::format("compression {} is not supported.  supported compression formats "
                              "include [gzip]",
                              compression),
                  ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

struct Message {
  std::string ack_id;
  std::string_view data;
  std::map<std::string, std::string> attributes;

  std::string attribute(const std::string& name) const {
    const auto found = attributes.find(name);
    return found == attributes.end() ? std::string() : found->second;
  }
};

// Parses Pub/Sub's ReceivedMessage.
Message read_message(std::string_view encoded) {
  Message message;
  for (ProtobufReader received(encoded); received.next();) {
    if (received.field() == 1) message.ack_id = received.bytes();
    if (received.field() != 2) continue;
    for (ProtobufReader fields(received.bytes()); fields.next();) {
      if (fields.field() == 1) message.data = fields.bytes();
      if (fields.field() != 2) continue;
      std::string name;
      std::string value;
      for (ProtobufReader entry(fields.bytes()); entry.next();) {
        (entry.field() == 1 ? name : value) = entry.bytes();
      }
      message.attributes[name] = value;
    }
  }
  return message;
}

std::optional<otlp::Signal> signal_of_encoding(std::string_view encoding) {
  if (encoding == "otlp_proto_trace") return otlp::Signal::traces;
  if (encoding == "otlp_proto_metric") return otlp::Signal::metrics;
  if (encoding == "otlp_proto_log") return otlp::Signal::logs;
  return std::nullopt;
}

// Returns the signal that the message states, or else the configured one.
std::optional<otlp::Signal> signal_of(const Message& message, const Arguments& arguments) {
  if (message.attribute("content-type").ends_with("application/protobuf")) {
    const std::string type = message.attribute("ce-type");
    for (const auto signal : otlp::all_signals) {
      if (type == fmt::format("org.opentelemetry.otlp.{}.v1", otlp::name_of(signal))) return signal;
    }
  }
  return signal_of_encoding(arguments.encoding);
}

// Encodes the first StreamingPullRequest.
std::string first_request(const Arguments& arguments) {
  const FlowControlArguments& flow = arguments.flow_control;
  ProtobufWriter request;
  request.text(1, arguments.subscription);
  request.number(5, static_cast<uint64_t>(flow.stream_ack_deadline / 1s));
  if (!arguments.client_id.empty()) request.text(6, arguments.client_id);
  request.number(7, static_cast<uint64_t>(flow.max_outstanding_messages));
  request.number(8, static_cast<uint64_t>(flow.max_outstanding_bytes));
  return request.bytes();
}

class PubSubReceiver final : public FetchingReceiver<Arguments, ConsumerExports> {
 public:
  explicit PubSubReceiver(Options options)
      : FetchingReceiver(std::move(options), "googlecloudpubsub") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    const auto client = make_client(*arguments);
    if (!client) {
      logger().error("failed to start receiver", {{"err", client.error().message()}});
      report_unhealthy(client.error().message());
      co_return;
    }
    constexpr Duration pause_max = 1min;
    Backoff backoff(1s, pause_max);
    while (!stop.stop_requested()) {
      bool has_received = false;
      const SteadyTime begun = clock().steady();
      const std::string problem = co_await pull(*client, arguments, &has_received, stop);
      if (stop.stop_requested()) co_return;
      // Pub/Sub ends connections every now and then, also those of subscriptions without messages.
      const bool was_open = has_received || clock().steady() - begun >= pause_max;
      if (was_open) backoff.reset();
      logger().debug("the connection to Pub/Sub has ended", {{"err", problem}});
      if (!was_open) report_outage(problem);
      co_await clock().sleep(backoff.next(), stop);
    }
  }

  Result<std::shared_ptr<GoogleClient>> make_client(const Arguments& arguments) const {
    if (!has_output()) return fail("cannot start receiver: no consumers were specified");
    if (!arguments.encoding.empty() && !signal_of_encoding(arguments.encoding)) {
      return fail("cannot start receiver: neither a build in encoder, or an extension");
    }
    const bool is_own = !arguments.endpoint.empty();
    return GoogleClient::create(
        {.endpoint = is_own ? arguments.endpoint
                            : fmt::format("pubsub.{}:443", arguments.universe_domain.empty()
                                                               ? "googleapis.com"
                                                               : arguments.universe_domain),
         .is_plain = is_own && arguments.insecure,
         .user_agent = arguments.user_agent,
         .scope = "https://www.googleapis.com/auth/pubsub",
         .message_bytes_max = answer_bytes_max,
         // Without pings, a server that has vanished looks like a subscription without messages.
         .keepalive = {.ping_wait = 30s, .ping_response_timeout = 15s}},
        options());
  }

  // Pulls messages until the stream ends, and returns why it has ended.
  Task<std::string> pull(std::shared_ptr<GoogleClient> client, const Arguments* arguments,
                         bool* has_received, StopToken stop) {
    auto metadata = co_await client->metadata(stop);
    if (!metadata) co_return metadata.error().message();
    const auto call = co_await client->grpc().open("/google.pubsub.v1.Subscriber/StreamingPull",
                                                   {.metadata = *std::move(metadata)}, stop);
    bool is_open = co_await call->write(first_request(*arguments));
    StopSource over;
    TaskGroup waiting(options().strand, TaskGroup::Strands::shared);
    if (is_open) waiting.spawn(report_when_lasting(over.get_token()));
    while (is_open) {
      const auto answer = co_await call->read();
      if (!answer) break;
      if (!std::exchange(*has_received, true)) report_healthy("receiving");
      const std::vector<std::string> ids = co_await take_all(&*answer, arguments, stop);
      if (ids.empty()) continue;
      ProtobufWriter acknowledgement;
      for (const std::string& id : ids) acknowledgement.text(2, id);
      is_open = co_await call->write(acknowledgement.bytes());
    }
    over.request_stop();
    co_await waiting.join();
    co_return (co_await call->finish()).to_string();
  }

  // Pub/Sub refuses a bad call at once, so a call that stays open is healthy, even without
  // messages.
  Task<> report_when_lasting(StopToken stop) {
    constexpr Duration lasting = 10s;
    if (co_await clock().sleep(lasting, std::move(stop)) == Wake::elapsed)
      report_healthy("receiving");
  }

  // Passes all messages on concurrently, and returns those that can be acknowledged.
  Task<std::vector<std::string>> take_all(const std::string* answer, const Arguments* arguments,
                                          StopToken stop) {
    std::vector<std::string> done;
    for (const otlp::Signal signal : otlp::all_signals)
      if (!co_await forwarder().await_reload(signal, stop)) co_return done;
    TaskGroup messages(options().strand, TaskGroup::Strands::shared);
    for (ProtobufReader fields(*answer); fields.next();) {
      if (fields.field() != 1) continue;
      messages.spawn(take(read_message(fields.bytes()), arguments, &done, stop));
    }
    co_await messages.join();
    co_return done;
  }

  // Pub/Sub repeats unacknowledged messages after the deadline.
  Task<> take(Message message, const Arguments* arguments, std::vector<std::string>* done,
              StopToken stop) {
    if (stop.stop_requested()) co_return;
    const auto signal = signal_of(message, *arguments);
    if (!signal) {
      co_return note_unreadable(message, std::nullopt, "unknown encoding", *arguments, *done);
    }
    if (!forwarder().has(*signal)) {
      done->push_back(message.ack_id);
      co_return;
    }
    const std::string encoding = message.attribute("content-encoding");
    std::string unpacked;
    if (encoding == "gzip" || (encoding.empty() && arguments->compression == "gzip")) {
      auto body = net::unpack_body("gzip", message.data, message_bytes_max);
      if (!body) {
        co_return note_unreadable(message, signal, body.error().message(), *arguments, *done);
      }
      unpacked = *std::move(body);
      message.data = unpacked;
    }
    const auto items = otlp::check_and_count(*signal, message.data);
    if (!items) {
      co_return note_unreadable(message, signal, items.error().message(), *arguments, *done);
    }
    const auto refusal =
        co_await forwarder().take(*signal, message.data, *items, nullptr, transport, stop);
    if (refusal && refusal->is_permanent) forwarder().count_dropped(*signal, *refusal, *items);
    if (!refusal || refusal->is_permanent) done->push_back(message.ack_id);
  }

  void note_unreadable(const Message& message, std::optional<otlp::Signal> signal,
                       const std::string& problem, const Arguments& arguments,
                       std::vector<std::string>& done) {
    logger().warn("can't read a message of Pub/Sub", {{"err", problem}});
    options()
        .metrics
        .counter("receiver_googlecloudpubsub_encoding_error_total",
                 "Number of times the configured encoding failed to decode a message.",
                 {{"otelcol_signal", std::string(signal ? otlp::name_of(*signal) : "")}})
        .add(1);
    if (!arguments.ignore_encoding_error) return;
    // Its items can't be counted, so the message counts as one.
    forwarder().count_dropped(signal.value_or(otlp::Signal::logs), "malformed", 1);
    done.push_back(message.ack_id);
  }
};

}  // namespace
}  // namespace alloy::otelcol::receiver_googlecloudpubsub

namespace alloy {

extern constexpr ComponentType otelcol_receiver_googlecloudpubsub = {
    .name = "otelcol.receiver.googlecloudpubsub",
    .doc = "Receives telemetry from a Google Cloud Pub/Sub subscription.",
    .stability = Stability::generally_available,
    .is_community = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_googlecloudpubsub::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::receiver_googlecloudpubsub::PubSubReceiver>,
};

}  // namespace alloy
