#include "components/loki/source/syslog/listener.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "components/loki/source/syslog/splitter.h"
#include "net/socket/host_names.h"
#include "net/socket/stream_server.h"
#include "net/socket/udp_socket.h"

namespace alloy::loki::source_syslog {
namespace {

constexpr size_t read_bytes = 64 << 10;
constexpr int udp_buffer_bytes = 1 << 20;
// A datagram waits this long for full receivers. Meanwhile, the kernel buffers the next ones.
constexpr Duration udp_patience = 5s;
// Received data is still passed on for this long when the program stops.
constexpr Duration last_patience = 1s;

// "127.0.0.1:80" -> "127.0.0.1"
std::string ip_of(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  if (address.starts_with('[')) address = address.substr(1, address.size() - 2);
  constexpr std::string_view mapped = "::ffff:";
  if (address.starts_with(mapped) && address.contains('.')) address.remove_prefix(mapped.size());
  return std::string(address);
}

// Returns the names of a host; none as long as the name server hasn't said them.
Task<std::string> look_up(const net::HostNames* hosts, std::string ip, StopToken stop) {
  const auto names = co_await hosts->names_of(std::move(ip), std::move(stop));
  co_return fmt::format("{}", fmt::join(*names, ","));
}

Task<Result<>> deliver(std::shared_ptr<Forwarder> forwarder, std::shared_ptr<LogBatchBuilder> batch,
                       Duration patience, StopToken stop) {
  const std::span<const LogEntry> entries = batch->entries();
  Result<> taken = co_await Forwarder::deliver(forwarder, entries, batch, patience, stop);
  if (!taken && stop.stop_requested())
    taken = co_await Forwarder::deliver(forwarder, entries, batch, last_patience, {});
  co_return taken;
}

void note_delivery(EntryMaker& maker, const Result<>& taken, size_t count, const StopToken& stop) {
  if (taken) return maker.metrics().entries.add(static_cast<double>(count));
  maker.metrics().count_dropped(stop.stop_requested() ? "stopped" : "full",
                                static_cast<double>(count));
  maker.logger().error("no receiver takes the entries", {{"err", taken.error()}});
}

class TcpListener final : public Listener {
 public:
  TcpListener(EntryMaker::Options options, std::shared_ptr<Forwarder> forwarder, Executor& executor)
      : options_(std::move(options)),
        forwarder_(std::move(forwarder)),
        executor_(executor),
        names_(executor, options_.clock) {}

  Result<> listen() {
    TRY(auto tls, options_.listener.tls_options());
    // Connections are served inside run(), which the listener outlives.
    TRY(server_,
        net::StreamServer::create(
            executor_.any(),
            {.listen_address = options_.listener.address,
             .tls = std::move(tls),
             .on_refused =
                 [logger = options_.logger, metrics = options_.metrics](
                     std::string_view reason, std::string_view remote, std::string_view detail) {
                   metrics->count_refused(reason);
                   logger.warn("connection refused", {{"remote", remote}, {"err", detail}});
                 }},
            [this](std::shared_ptr<net::Transport> transport, StopToken stop) {
              return serve(this, std::move(transport), stop);
            }));
    return {};
  }

  std::string address() const override { return server_->address(); }
  Task<> run(StopToken stop) override { co_await server_->run(stop); }

 private:
  static Task<> serve(TcpListener* self, std::shared_ptr<net::Transport> transport, StopToken stop);
  Splitter::Options splitting() const {
    const ListenerArguments& listener = options_.listener;
    const bool by_nulls = listener.raw && listener.raw->use_null_terminator_delimiter;
    return {.is_raw = listener.format == Format::raw,
            .delimiter = by_nulls ? '\0' : '\n',
            .length_max = static_cast<size_t>(listener.max_message_length)};
  }

  const EntryMaker::Options options_;
  const std::shared_ptr<Forwarder> forwarder_;
  Executor& executor_;
  const net::HostNames names_;
  std::unique_ptr<net::StreamServer> server_;
};

Task<> TcpListener::serve(TcpListener* self, std::shared_ptr<net::Transport> transport,
                          StopToken stop) {
  EntryMaker maker(self->options_);
  EntryMaker::Sender sender{.ip = ip_of(transport->remote_address())};
  Splitter splitter(self->splitting());
  const auto buffer = std::make_unique<char[]>(read_bytes);
  const auto batch = std::make_shared<LogBatchBuilder>();
  bool is_open = true;
  while (is_open && splitter.error().empty()) {
    const auto got =
        co_await transport->read(buffer.get(), read_bytes, self->options_.listener.idle_timeout);
    is_open = got && *got > 0;
    if (is_open) {
      splitter.add({buffer.get(), *got});
    } else {
      splitter.finish();
    }
    if (maker.wants_hostnames()) sender.hostname = co_await look_up(&self->names_, sender.ip, stop);
    batch->clear();
    while (const auto message = splitter.next()) maker.add(*message, sender, *batch);
    for (const std::string& skipped : splitter.take_skipped()) maker.note_error(skipped);
    if (!splitter.error().empty()) maker.note_error(splitter.error());
    const size_t count = batch->entries().size();
    if (count == 0) continue;
    note_delivery(maker, co_await deliver(self->forwarder_, batch, Duration::max(), stop), count,
                  stop);
  }
}

class UdpListener final : public Listener {
 public:
  UdpListener(EntryMaker::Options options, std::shared_ptr<Forwarder> forwarder, Executor& executor)
      : maker_(std::move(options)),
        forwarder_(std::move(forwarder)),
        executor_(executor),
        names_(executor, maker_.clock(),
               static_cast<size_t>(maker_.listener().udp_host_cache_size)) {}

  Result<> listen() {
    TRY(socket_,
        net::UdpSocket::open(executor_.any(), maker_.listener().address, udp_buffer_bytes));
    return {};
  }

  std::string address() const override { return socket_->address(); }
  Task<> run(StopToken stop) override;

 private:
  void add(std::string_view datagram, const EntryMaker::Sender& sender, LogBatchBuilder& batch);

  EntryMaker maker_;
  const std::shared_ptr<Forwarder> forwarder_;
  Executor& executor_;
  const net::HostNames names_;
  std::unique_ptr<net::UdpSocket> socket_;
};

void UdpListener::add(std::string_view datagram, const EntryMaker::Sender& sender,
                      LogBatchBuilder& batch) {
  const ListenerArguments& listener = maker_.listener();
  const bool by_nulls = listener.raw && listener.raw->use_null_terminator_delimiter;
  Splitter splitter({.is_raw = listener.format == Format::raw,
                     .delimiter = by_nulls ? '\0' : '\n',
                     .length_max = datagram.size()});
  splitter.add(datagram);
  splitter.finish();
  while (const auto message = splitter.next()) maker_.add(*message, sender, batch);
  if (!splitter.error().empty()) maker_.note_error(splitter.error());
}

Task<> UdpListener::run(StopToken stop) {
  const ListenerArguments& listener = maker_.listener();
  const auto size = static_cast<size_t>(std::min<int64_t>(listener.max_message_length, 64 << 10));
  const auto buffer = std::make_unique<char[]>(size);
  const auto batch = std::make_shared<LogBatchBuilder>();
  while (!stop.stop_requested()) {
    auto datagram = co_await socket_->receive(buffer.get(), size, stop);
    if (!datagram) {
      if (!stop.stop_requested()) co_await sleep_for(100ms, stop);
      continue;
    }
    batch->clear();
    for (int64_t i = 1; !datagram->sender.empty(); ++i) {
      EntryMaker::Sender sender{.ip = datagram->sender};
      if (maker_.wants_hostnames()) sender.hostname = co_await look_up(&names_, sender.ip, stop);
      add({buffer.get(), datagram->size}, sender, *batch);
      if (i >= listener.udp_queue_size) break;
      datagram = socket_->receive_now(buffer.get(), size);
    }
    const size_t count = batch->entries().size();
    if (count == 0) continue;
    note_delivery(maker_, co_await deliver(forwarder_, batch, udp_patience, stop), count, stop);
  }
}

template <class Kind>
Result<std::unique_ptr<Listener>> open_as(EntryMaker::Options options,
                                          std::shared_ptr<Forwarder> forwarder,
                                          Executor& executor) {
  auto listener = std::make_unique<Kind>(std::move(options), std::move(forwarder), executor);
  TRY(listener->listen());
  return listener;
}

}  // namespace

Result<std::unique_ptr<Listener>> Listener::open(EntryMaker::Options options,
                                                 std::shared_ptr<Forwarder> forwarder,
                                                 Executor& executor) {
  const bool is_tcp = options.listener.protocol != "udp";
  return (is_tcp ? open_as<TcpListener> : open_as<UdpListener>)(std::move(options),
                                                                std::move(forwarder), executor);
}

}  // namespace alloy::loki::source_syslog
