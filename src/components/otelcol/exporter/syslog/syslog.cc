// otelcol.exporter.syslog sends log records to a syslog server.
#include <fmt/format.h>

#include "base/ascii.h"
#include "components/otelcol/exporter/syslog/message.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/shared/outgoing/storage/owners.h"
#include "net/socket/dial.h"
#include "net/socket/udp_client.h"
#include "net/tls/tls_client_context.h"

namespace alloy::otelcol::exporter_syslog {
namespace {

constexpr int64_t port_max = 65535;

struct Arguments {
  Duration timeout = 5s;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  DebugMetricsArguments debug_metrics;
  std::optional<TlsClientArguments> tls;
  std::string endpoint;
  int64_t port = 514;
  std::string network = "tcp";
  Protocol protocol = Protocol::rfc5424;
  bool enable_octet_counting = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::timeout>("timeout", "Timeout for sending a batch."),
                  block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
                  block<&T::retry_on_failure>("retry_on_failure", "Retries of failed batches."),
                  block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."),
                  block<&T::tls>(
                      "tls", "TLS settings for TCP. TLS is used unless you set `insecure = true`."),
                  required<&T::endpoint>("endpoint", "Host name or address of the server."),
                  optional<&T::port>("port", "Port of the server."),
                  optional<&T::network>("network", "tcp or udp."),
                  optional<&T::protocol>("protocol", "Format of the messages: rfc5424 or rfc3164."),
                  optional<&T::enable_octet_counting>(
                      "enable_octet_counting",
                      "Whether messages begin with their length (RFC 6587), which allows several "
                      "lines. Only for rfc5424 over TCP."));
  }
  bool operator==(const Arguments&) const = default;
};

struct Server {
  std::string address;  // The server as "host:port".
  bool is_udp = false;
  Protocol protocol = Protocol::rfc5424;
  bool counts_octets = false;
  std::optional<net::TlsClientOptions> tls;
  Duration timeout;
};

Result<Server> server_of(const Arguments& arguments) {
  if (arguments.endpoint.empty()) return fail("invalid endpoint: endpoint is required");
  if (arguments.port < 1 || arguments.port > port_max) {
    return fail("unsupported port: port is required, must be in the range 1-65535");
  }
  const std::string network = ascii::lower(arguments.network);
  if (network != "tcp" && network != "udp") {
    return fail("unsupported network: network is required, only tcp/udp supported");
  }
  Server server{
      .address = net::join_host_port(arguments.endpoint, static_cast<uint16_t>(arguments.port)),
      .is_udp = network == "udp",
      .protocol = arguments.protocol,
      .counts_octets = arguments.enable_octet_counting,
      .tls = std::nullopt,
      .timeout = arguments.timeout};
  if (!server.is_udp && (!arguments.tls || arguments.tls->uses_tls())) {
    TRY(server.tls, arguments.tls.value_or(TlsClientArguments()).options());
  }
  return server;
}

class SyslogSender final : public PieceWriter {
 public:
  SyslogSender(Server server, AnyExecutor blocking)
      : server_(std::move(server)), blocking_(std::move(blocking)) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    return send(messages_of(piece.encoded, budget), piece, std::move(stop));
  }
  bool repeats_resources(otlp::Signal) const override { return false; }

 private:
  // A write has so many bytes of messages at least, unless there are no more.
  static constexpr size_t write_bytes = size_t{64} << 10;
  // The maximum size of a UDP datagram over IPv4.
  static constexpr size_t datagram_bytes_max = 65'507;

  Sending send(std::vector<std::string> messages, ExportRequest request, StopToken stop) {
    const size_t done_before = *request.parts_sent;
    const size_t left_out_before = request.left_out->items;
    const auto sent = server_.is_udp
                          ? co_await send_datagrams(&messages, &request)
                          : co_await send_stream(&messages, request.parts_sent, std::move(stop));
    request.left_out->taken_items +=
        (*request.parts_sent - done_before) - (request.left_out->items - left_out_before);
    if (sent) co_return std::nullopt;
    co_return Refusal{.message = sent.error().message()};
  }

  std::vector<std::string> messages_of(std::string_view encoded, OutputBudget& budget) const {
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
    OutputList<std::string> messages(budget);
    for (const auto& resource : logs.read().resources) {
      for (const auto& scope : resource.read().scopes) {
        for (const auto& record : scope.read().items) {
          std::string message = format_message(server_.protocol, record.read());
          if (server_.counts_octets && server_.protocol == Protocol::rfc5424 && !server_.is_udp) {
            message = fmt::format("{} {}", message.size(), message);
          }
          if (!messages.add(std::move(message))) return {};
        }
      }
    }
    return messages.take();
  }

  Task<Result<>> send_datagrams(const std::vector<std::string>* messages,
                                const ExportRequest* request) {
    CO_TRY(const auto client, co_await net::UdpClient::connect(server_.address, 0, blocking_));
    while (*request->parts_sent < messages->size()) {
      const std::string& message = (*messages)[*request->parts_sent];
      if (message.size() > datagram_bytes_max) {
        request->left_out->add(1, "a message is too large for a datagram");
      } else {
        CO_TRY(client->send(message));
      }
      ++*request->parts_sent;
    }
    co_return Result<>();
  }

  Task<Result<>> send_stream(const std::vector<std::string>* messages, size_t* sent,
                             StopToken stop) {
    const SteadyTime begun = real_clock().steady();
    const SteadyTime deadline = server_.timeout > 0s ? begun + server_.timeout : SteadyTime::max();
    CO_TRY(const auto connection,
           co_await net::dial({.address = server_.address, .port_usual = 0, .tls = server_.tls},
                              blocking_, deadline, std::move(stop)));
    // A server that never closes gets only as long as the handshake took to report an error.
    const Duration closing_timeout = stays_open_ ? real_clock().steady() - begun : Duration(3s);
    std::string bytes;
    Result<> written;
    size_t taken = *sent;
    for (size_t next = *sent; written && next < messages->size();) {
      bytes.clear();
      while (next < messages->size() && bytes.size() < write_bytes) bytes += (*messages)[next++];
      written = co_await connection->write(bytes);
      if (written) taken = next;
    }
    CO_TRY(co_await finish(connection.get(),
                           std::min(deadline, real_clock().steady() + closing_timeout)));
    // If a write has already failed on the connection reset, finish() won't see that reset.
    if (written || !closes_in_order_ || written.error().kind() != ErrorKind::failed) *sent = taken;
    co_return written;
  }

  // Waits for the server to close. With TLS 1.3, it only refuses our certificate after we have
  // begun to write. Its session tickets must be read too, or closing would discard unsent messages.
  Task<Result<>> finish(net::ClientConnection* connection, SteadyTime deadline) {
    connection->end_sending();
    connection->set_deadline(deadline);
    std::array<char, 256> ignored;
    Result<size_t> got;
    do {
      got = co_await connection->read(ignored.data(), ignored.size());
    } while (got && *got > 0);
    stays_open_ = !got && got.error().kind() == ErrorKind::timeout;
    if (connection->tls_state()) co_return connection->check_alert();
    // No handshake has shown that anybody reads. A peer that leaves messages unread sends a reset.
    Result<> ended = connection->check_reset();
    if (!got && got.error().kind() == ErrorKind::failed) ended = std::unexpected(got.error());
    if (got && ended) closes_in_order_ = true;
    co_return closes_in_order_ ? ended : Result<>();
  }

  const Server server_;
  const AnyExecutor blocking_;
  std::atomic<bool> stays_open_ = false;
  // Some proxies end every connection with a reset, which then says nothing about the messages.
  std::atomic<bool> closes_in_order_ = false;
};

class SyslogExporter final : public ExporterComponent<Arguments> {
 public:
  explicit SyslogExporter(Options options) : ExporterComponent(std::move(options), "syslog") {
    input().take_only({otlp::Signal::logs});
  }

 private:
  Result<> check(const Arguments& arguments) const override {
    if (!arguments.tls || arguments.network != "tcp") return {};
    if (!arguments.tls->uses_tls()) return {};
    TRY(const auto tls, arguments.tls->options());
    return net::check_client_tls(tls);
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    destination.add_url(
        fmt::format("{}://{}:{}", arguments.network, arguments.endpoint, arguments.port));
    if (arguments.tls) add_certificate(destination, arguments.tls->settings);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto server, server_of(arguments));
    return BoundedSender::writing(
        std::make_shared<SyslogSender>(std::move(server), options().executor.blocking()));
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_syslog

namespace alloy {

extern constexpr ComponentType otelcol_exporter_syslog = {
    .name = "otelcol.exporter.syslog",
    .doc = "Sends log records to a syslog server.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_syslog::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_syslog::SyslogExporter>,
};

}  // namespace alloy
