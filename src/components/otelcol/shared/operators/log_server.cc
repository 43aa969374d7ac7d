#include "components/otelcol/shared/operators/log_server.h"

#include <map>

#include <fmt/format.h>

#include "components/otelcol/shared/telemetry_builder.h"
#include "net/socket/stream_server.h"
#include "net/socket/udp_socket.h"

namespace alloy::otelcol::operators {
namespace {

using Shared = std::shared_ptr<const LogServerShared>;

constexpr size_t stream_read_bytes = 64 << 10;
constexpr size_t datagram_bytes_max = 64 << 10;
constexpr int datagram_buffer_bytes = 4 << 20;
// Senders of datagrams don't wait. The kernel buffers the next ones for a while.
constexpr Duration datagram_patience = 5s;

// Both ends of what brought a record, as attributes.
struct Ends {
  std::string_view transport;
  std::string peer_ip;
  std::string peer_port;
  std::string peer_name;
  std::string host_ip;
  std::string host_port;
  std::string host_name;
  uint64_t round = 0;  // When UdpLogServer looked at the names.

  void add_to(Attributes& attributes, Scratch& scratch) const {
    const auto set = [&](std::string_view key, std::string_view value) {
      if (!value.empty()) put(scratch, attributes, key, AnyValue::text(scratch.keep(value)));
    };
    set("net.transport", transport);
    set("net.peer.ip", peer_ip);
    set("net.peer.port", peer_port);
    set("net.peer.name", peer_name);
    set("net.host.ip", host_ip);
    set("net.host.port", host_port);
    set("net.host.name", host_name);
  }
};

void split_address(std::string_view address, std::string& ip, std::string& port) {
  const size_t colon = address.rfind(':');
  port = colon == std::string_view::npos ? "" : address.substr(colon + 1);
  address = address.substr(0, colon);
  if (address.starts_with('[')) address = address.substr(1, address.size() - 2);
  ip = address;
}

// Sets the names of both ends. Without a name, or as long as the name server hasn't said it, the
// address takes its place.
Task<> set_names(Shared shared, Ends* ends, StopToken stop) {
  for (const auto& [ip, name] :
       {std::pair(&ends->peer_ip, &ends->peer_name), {&ends->host_ip, &ends->host_name}}) {
    const auto names = co_await shared->names->names_of(*ip, stop);
    *name = names->empty() ? *ip : names->front();
    if (name->ends_with('.')) name->pop_back();
  }
}

// Records of a connection or of some datagrams, on their way to the next component.
class Collected {
 public:
  Collected(Shared shared, const LogServerOptions& options)
      : shared_(std::move(shared)), options_(options) {}

  void add(std::string_view text, const Ends* ends) {
    Entry& entry = entries_.emplace_back();
    entry.body = AnyValue::text(batch_.scratch.keep(text));
    entry.observed_ns = static_cast<uint64_t>(shared_->clock.wall().time_since_epoch().count());
    if (ends != nullptr) ends->add_to(entry.attributes, batch_.scratch);
  }

  // Hands them on until they are taken, or for `patience`; unless the arguments say how long.
  Task<> deliver(Duration patience, StopToken stop) {
    if (entries_.empty()) co_return;
    shared_->chain->process(entries_, batch_);
    const otlp::Part part = encode(batch_);
    if (batch_.dropped > 0) shared_->intake->count_dropped_records("unreadable", batch_.dropped);
    entries_.clear();
    batch_.entries.clear();
    batch_.dropped = 0;
    batch_.scratch.reset();
    const RetryArguments& retry = options_.retry;
    if (retry.enabled)
      patience = retry.max_elapsed_time > 0s ? retry.max_elapsed_time : Duration::max();
    const SteadyTime begun = shared_->clock.steady();
    for (Duration pause = retry.initial_interval;;
         pause = std::min(pause * 2, retry.max_interval)) {
      const auto refusal = co_await shared_->intake->take(otlp::Signal::logs, part.encoded,
                                                          part.items, nullptr, "", stop);
      if (!refusal || stop.stop_requested()) co_return;
      const bool is_over =
          patience != Duration::max() && shared_->clock.steady() - begun + pause > patience;
      if (refusal->is_permanent || is_over) {
        shared_->logger.error("the next component does not take records",
                              {{"records", part.items}, {"err", refusal->message}});
        shared_->intake->count_dropped_records(refusal->is_permanent ? "refused" : "full",
                                               part.items);
        co_return;
      }
      co_await shared_->clock.sleep(pause, stop);
    }
  }

 private:
  const Shared shared_;
  const LogServerOptions& options_;
  std::vector<Entry> entries_;
  Batch batch_;
};

class TcpLogServer final : public LogServer {
 public:
  TcpLogServer(LogServerOptions options, Shared shared)
      : options_(std::move(options)), shared_(std::move(shared)) {}

  Result<> listen() {
    net::StreamServerOptions server{.listen_address = options_.listen_address};
    if (options_.tls) {
      TRY(server.tls, options_.tls->options());
    }
    server.on_refused = [shared = shared_](std::string_view, std::string_view remote,
                                           std::string_view detail) {
      shared->logger.warn("connection refused", {{"remote", remote}, {"err", detail}});
    };
    // Connections are served inside run(), which this object outlives.
    TRY(server_, net::StreamServer::create(
                     shared_->executor.any(), std::move(server),
                     [this](std::shared_ptr<net::Transport> transport, StopToken stop) {
                       return serve(this, std::move(transport), std::move(stop));
                     }));
    return {};
  }
  std::string address() const override { return server_->address(); }
  Task<> run(StopToken stop) override { return server_->run(std::move(stop)); }

 private:
  static Task<> serve(TcpLogServer* self, std::shared_ptr<net::Transport> transport,
                      StopToken stop) {
    Gauge& connections = self->shared_->metrics.gauge("otelcol_tcp_input_active_connections",
                                                      "Connections that are open.",
                                                      {{"port", self->options_.listen_address}});
    connections.add(1);
    co_await self->read(std::move(transport), std::move(stop));
    connections.add(-1);
  }

  Task<> read(std::shared_ptr<net::Transport> transport, StopToken stop) {
    Ends ends{.transport = "IP.TCP"};
    if (options_.add_attributes) {
      split_address(transport->remote_address(), ends.peer_ip, ends.peer_port);
      split_address(transport->local_address(), ends.host_ip, ends.host_port);
    }
    const Ends* added = options_.add_attributes ? &ends : nullptr;
    auto splitter = LineSplitter::create(options_.splitting);
    if (!splitter) co_return;  // It was created before, when the component was updated.
    Collected collected(shared_, options_);
    const auto buffer = std::make_unique<char[]>(stream_read_bytes);
    for (bool is_open = true; is_open;) {
      const auto got = co_await transport->read(buffer.get(), stream_read_bytes, Duration());
      is_open = got && *got > 0;
      is_open ? splitter->add({buffer.get(), *got}) : splitter->finish();
      if (added != nullptr) co_await set_names(shared_, &ends, stop);
      while (const auto record = splitter->next()) collected.add(*record, added);
      co_await collected.deliver(Duration::max(), stop);
    }
  }

  const LogServerOptions options_;
  const Shared shared_;
  std::unique_ptr<net::StreamServer> server_;
};

class UdpLogServer final : public LogServer {
 public:
  UdpLogServer(LogServerOptions options, Shared shared)
      : options_(std::move(options)), shared_(std::move(shared)) {}

  Result<> listen() {
    TRY(socket_, net::UdpSocket::open(shared_->executor.any(), options_.listen_address,
                                      datagram_buffer_bytes));
    return {};
  }
  std::string address() const override { return socket_->address(); }

  Task<> run(StopToken stop) override {
    Collected collected(shared_, options_);
    const auto buffer = std::make_unique<char[]>(datagram_bytes_max);
    while (!stop.stop_requested()) {
      auto datagram = co_await socket_->receive(buffer.get(), datagram_bytes_max, stop);
      if (!datagram) {
        if (!stop.stop_requested()) co_await sleep_for(100ms, stop);
        continue;
      }
      ++round_;
      for (size_t i = 0; i < options_.datagrams_at_once && !datagram->sender.empty(); ++i) {
        Ends* ends = options_.add_attributes ? co_await ends_of(datagram->sender, stop) : nullptr;
        if (ends != nullptr) ends->peer_port = std::to_string(datagram->sender_port);
        add({buffer.get(), datagram->size}, ends, collected);
        datagram = socket_->receive_now(buffer.get(), datagram_bytes_max);
      }
      co_await collected.deliver(datagram_patience, stop);
    }
  }

 private:
  void add(std::string_view datagram, const Ends* ends, Collected& collected) const {
    // Line ends and the like.
    while (!datagram.empty() && static_cast<uint8_t>(datagram.back()) < ' ')
      datagram.remove_suffix(1);
    auto splitter = LineSplitter::create(options_.splitting);
    if (!splitter) return;
    splitter->add(datagram);
    splitter->finish();
    while (const auto record = splitter->next()) collected.add(*record, ends);
  }

  // Names are looked at once for each sender and round.
  Task<Ends*> ends_of(std::string sender, StopToken stop) {
    constexpr size_t senders_max = 10'000;
    auto known = senders_.find(sender);
    if (known == senders_.end()) {
      if (senders_.size() >= senders_max) senders_.clear();
      Ends ends{.transport = "IP.UDP", .peer_ip = sender};
      split_address(socket_->address(), ends.host_ip, ends.host_port);
      known = senders_.emplace(std::move(sender), std::move(ends)).first;
    }
    Ends& ends = known->second;
    if (std::exchange(ends.round, round_) != round_)
      co_await set_names(shared_, &ends, std::move(stop));
    co_return &ends;
  }

  const LogServerOptions options_;
  const Shared shared_;
  std::unique_ptr<net::UdpSocket> socket_;
  std::map<std::string, Ends, std::less<>> senders_;
  uint64_t round_ = 0;  // Of datagrams that are passed on together.
};

template <class Kind>
Result<std::unique_ptr<LogServer>> open_log_server(LogServerOptions options, Shared shared) {
  auto server = std::make_unique<Kind>(std::move(options), std::move(shared));
  TRY(server->listen());
  return server;
}

}  // namespace

Result<> check_listening(std::string_view name, std::string_view listen_address) {
  if (listen_address.empty())
    return fail(fmt::format("{}listen_address cannot be empty", name), ErrorKind::invalid);
  if (listen_address.contains(':')) return {};
  return fail(fmt::format("invalid {}listen_address: address {}: missing port in address", name,
                          listen_address),
              ErrorKind::invalid);
}

Result<std::unique_ptr<LogServer>> LogServer::create(LogServerOptions options, Shared shared) {
  TRY(LineSplitter::create(options.splitting));
  return options.protocol == LogServerOptions::Protocol::tcp
             ? open_log_server<TcpLogServer>(std::move(options), std::move(shared))
             : open_log_server<UdpLogServer>(std::move(options), std::move(shared));
}

}  // namespace alloy::otelcol::operators
