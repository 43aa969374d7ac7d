// otelcol.receiver.solace receives information about the messages that pass through a Solace
// broker, as spans.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/receiver/solace/amqp_link.h"
#include "components/otelcol/receiver/solace/spans.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"

namespace alloy::otelcol::receiver_solace {
namespace {

constexpr Duration open_timeout = 30s;
constexpr Duration reconnect_pause = 1s;

struct PlainArguments {
  std::string username;
  Secret password;

  static constexpr auto schema() {
    using T = PlainArguments;
    return fields(required<&T::username>("username", "Name of the user."),
                  required<&T::password>("password", "Password of the user."));
  }
  bool operator==(const PlainArguments&) const = default;
};

struct BearerArguments {
  std::string username;
  std::string bearer;

  static constexpr auto schema() {
    using T = BearerArguments;
    return fields(required<&T::username>("username", "Name of the user."),
                  required<&T::bearer>("bearer", "OAuth 2.0 token.").hidden());
  }
  bool operator==(const BearerArguments&) const = default;
};

struct ExternalArguments {
  static constexpr auto schema() { return fields(); }
  bool operator==(const ExternalArguments&) const = default;
};

struct AuthArguments {
  std::optional<PlainArguments> sasl_plain;
  std::optional<BearerArguments> sasl_xauth2;
  std::optional<ExternalArguments> sasl_external;

  static constexpr auto schema() {
    using T = AuthArguments;
    return fields(
        block<&T::sasl_plain>("sasl_plain", "Authenticates with a password."),
        block<&T::sasl_xauth2>("sasl_xauth2", "Authenticates with an OAuth 2.0 token."),
        block<&T::sasl_external>("sasl_external", "Authenticates with the certificate in `tls`."));
  }
  bool operator==(const AuthArguments&) const = default;
};

struct DelayArguments {
  Duration delay = 10ms;

  static constexpr auto schema() {
    return fields(optional<&DelayArguments::delay>("delay", "Delay before a retry."));
  }
  bool operator==(const DelayArguments&) const = default;
};

struct FlowArguments {
  DelayArguments delayed_retry;

  static constexpr auto schema() {
    return fields(required_block<&FlowArguments::delayed_retry>(
        "delayed_retry", "Retries spans that the next component has refused temporarily."));
  }
  bool operator==(const FlowArguments&) const = default;
};

struct Arguments {
  std::string broker = "localhost:5671";
  std::string queue;
  int32_t max_unacknowledged = 1000;
  TlsClientArguments tls;
  FlowArguments flow_control;
  DebugMetricsArguments debug_metrics;
  AuthArguments auth;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::broker>("broker", "Address of the broker's AMQP service, as host:port."),
        required<&T::queue>("queue", "Name of the telemetry queue: queue://#telemetry-<profile>."),
        optional<&T::max_unacknowledged>("max_unacknowledged",
                                         "Maximum number of unacknowledged messages."),
        block<&T::tls>("tls", "TLS settings. TLS is used unless you set `insecure = true`."),
        block<&T::flow_control>("flow_control", "What to do when spans are refused."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::auth>("auth", "How to authenticate; one of the blocks."),
        required_block<&T::output>("output", "Components that receive the spans."));
  }
  Result<> validate() const {
    const int logins =
        (auth.sasl_plain ? 1 : 0) + (auth.sasl_xauth2 ? 1 : 0) + (auth.sasl_external ? 1 : 0);
    if (logins != 1) {
      return fail(
          "the auth block must contain exactly one of sasl_plain block, sasl_xauth2 block "
          "or sasl_external block",
          ErrorKind::invalid);
    }
    if (trim(queue).empty()) {
      return fail("queue must not be empty, queue definition has format queue://<queuename>",
                  ErrorKind::invalid);
    }
    if (flow_control.delayed_retry.delay > 0s) return {};
    return fail(fmt::format("the delay attribute in the delayed_retry block must be > 0, got {}",
                            flow_control.delayed_retry.delay / 1ns),
                ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;
};

Result<AmqpOptions> link_options(const Arguments& arguments) {
  AmqpOptions options{
      .address = arguments.broker,
      .tls = std::nullopt,
      .mechanism = "EXTERNAL",
      .credentials = {},
      .queue = arguments.queue,
      .unsettled_max = static_cast<uint32_t>(std::max(arguments.max_unacknowledged, 1))};
  if (arguments.tls.uses_tls()) {
    TRY(options.tls, arguments.tls.options());
  }
  using std::string_literals::operator""s;
  if (const auto& plain = arguments.auth.sasl_plain) {
    if (plain->username.empty() || plain->password.value.empty()) {
      return fail("missing plain text auth params: Username, Password");
    }
    options.mechanism = "PLAIN";
    options.credentials = "\0"s + plain->username + "\0"s + plain->password.value;
  }
  if (const auto& token = arguments.auth.sasl_xauth2) {
    if (token->username.empty() || token->bearer.empty()) {
      return fail("missing xauth2 text auth params: Username, Bearer");
    }
    options.mechanism = "XOAUTH2";
    options.credentials = fmt::format(
        "user={}\x01"
        "auth=Bearer {}\x01\x01",
        token->username, token->bearer);
  }
  return options;
}

Task<> stop_when_late(Clock* clock, StopSource connection, StopToken is_open) {
  if (co_await clock->sleep(open_timeout, is_open) == Wake::elapsed) connection.request_stop();
}

class SolaceReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit SolaceReceiver(Options options) : FetchingReceiver(std::move(options), "solace") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::traces)) co_return;
    const auto link = link_options(*arguments);
    if (!link) {
      logger().error("failed to start receiver", {{"err", link.error().message()}});
      report_unhealthy(link.error().message());
      co_return;
    }
    while (!stop.stop_requested()) {
      const Error end = co_await serve(&*link, arguments, stop);
      if (stop.stop_requested()) co_return;
      logger().warn("the connection to the broker has ended", {{"err", end.message()}});
      report_outage(end.message());
      if (end.kind() == ErrorKind::not_found) {
        count("need_upgrade", "Whether the receiver is too old for the broker.");
        co_return;
      }
      count("failed_reconnections", "Number of connections that were lost or not to be had.");
      co_await clock().sleep(reconnect_pause, stop);
    }
  }

  // Serves one connection to the broker, and returns why it ended.
  Task<Error> serve(const AmqpOptions* options, const Arguments* arguments, StopToken stop) {
    StopSource connection;
    const std::stop_callback relay(stop, [connection]() mutable { connection.request_stop(); });
    StopSource is_open;
    TaskGroup beside(this->options().strand, TaskGroup::Strands::shared);
    beside.spawn(stop_when_late(&clock(), connection, is_open.get_token()));
    auto link = co_await AmqpLink::open(*options, this->options().executor.blocking(), &clock(),
                                        connection.get_token());
    is_open.request_stop();
    if (!link) {
      co_await beside.join();
      co_return link.error();
    }
    report_healthy("receiving");
    StopSource over;
    beside.spawn((*link)->keep_up(connection, over.get_token()));
    const Error end = co_await take_all(link->get(), arguments, connection.get_token());
    over.request_stop();
    co_await beside.join();
    co_return end;
  }

  Task<Error> take_all(AmqpLink* link, const Arguments* arguments, StopToken stop) {
    while (true) {
      const auto message = co_await link->receive();
      if (!message) co_return message.error();
      count("received_span_messages", "Number of received messages.");
      const auto spans = broker_spans(message->topic, message->data);
      if (!spans && spans.error().kind() == ErrorKind::not_found) {
        // Another receiver that supports the format can still get the message.
        link->settle(message->delivery, Outcome::failed);
        co_return spans.error();
      }
      if (!spans) {
        logger().error("a message is no telemetry", {{"err", spans.error().message()}});
        count("dropped_span_messages", "Number of messages that held no spans.");
      } else if (spans->items > 0 && !co_await pass_spans(&*spans, arguments, stop)) {
        co_return Error("stopped", ErrorKind::stopped);
      }
      link->settle(message->delivery, Outcome::accepted);
    }
  }

  // Returns false if it was asked to stop before a receiver took the spans.
  Task<bool> pass_spans(const otlp::Part* spans, const Arguments* arguments, StopToken stop) {
    std::shared_ptr<void> kept;
    while (co_await forwarder().await_reload(otlp::Signal::traces, stop)) {
      const auto refusal = co_await forwarder().take(otlp::Signal::traces, spans->encoded,
                                                     spans->items, nullptr, "", stop, &kept);
      if (!refusal || refusal->is_permanent) co_return true;
      const Duration delay = arguments->flow_control.delayed_retry.delay;
      co_await clock().sleep(refusal->retry_after.value_or(delay), stop);
    }
    co_return false;
  }

  void count(std::string_view what, std::string help) {
    options()
        .metrics.counter(fmt::format("otelcol_solacereceiver_{}_total", what), std::move(help))
        .add(1);
  }
};

}  // namespace
}  // namespace alloy::otelcol::receiver_solace

namespace alloy {

extern constexpr ComponentType otelcol_receiver_solace = {
    .name = "otelcol.receiver.solace",
    .doc = "Receives traces of the messages that pass through a Solace broker.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_solace::Arguments>,
    .create = create<otelcol::receiver_solace::SolaceReceiver>,
};

}  // namespace alloy
