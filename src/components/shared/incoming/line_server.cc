#include "components/shared/incoming/line_server.h"

#include <tuple>

#include "base/mutex.h"
#include "components/shared/incoming/stream_gate.h"
#include "net/socket/socket_stream.h"
#include "net/socket/stream_server.h"
#include "net/socket/udp_socket.h"

namespace alloy::incoming {
namespace {

constexpr size_t stream_piece_bytes = 64 << 10;
constexpr size_t tls_record_bytes_max = 16 << 10;
// An unfinished record larger than a piece reserves memory in steps of this size. A line
// fits into one step, so a connection never has to wait for a second step to finish a line.
constexpr size_t reserved_step_bytes = 1 << 20;
// A connection with a reservation waits only this long for more memory, because other connections
// may be waiting for the memory that it holds.
constexpr Duration growth_timeout = 5s;
constexpr Duration unfinished_record_timeout = 1min;
constexpr Duration answer_timeout = 30s;
// Datagrams wait this long for full receivers. Meanwhile, the kernel buffers the next ones.
constexpr Duration datagram_timeout = 5s;
constexpr Duration pause_after_error = 100ms;
constexpr Duration last_timeout = 1s;
// A connection that moves to the next server has this long to finish its record.
constexpr Duration record_end_timeout = 500ms;

Ends::End end_of(std::string_view address) {
  const size_t colon = address.rfind(':');
  const std::string_view port = colon == std::string_view::npos ? "" : address.substr(colon + 1);
  std::string_view ip = address.substr(0, colon);
  if (ip.starts_with('[')) ip = ip.substr(1, ip.size() - 2);
  constexpr std::string_view mapped = "::ffff:";
  if (ip.starts_with(mapped) && ip.contains('.')) ip.remove_prefix(mapped.size());
  return {.ip = std::string(ip), .port = std::string(port), .names = nullptr};
}

bool is_same_socket(const LineServerOptions& a, const LineServerOptions& b) {
  const auto socket_of = [](const LineServerOptions& o) {
    return std::tie(o.protocol, o.listen_address, o.unix_socket, o.datagram_bytes_max,
                    o.socket_buffer_bytes);
  };
  return socket_of(a) == socket_of(b) && net::is_same_tls(a.tls, b.tls);
}

// This base class has the logic that TCP and UDP servers share.
class SinkFeeder : public LineServer {
 public:
  SinkFeeder(LineServerOptions options, Admission& admission, Executor& executor, Logger logger)
      : admission_(admission),
        executor_(executor),
        logger_(std::move(logger)),
        options_(std::make_shared<const LineServerOptions>(std::move(options))) {}

  bool adapt(LineServerOptions wanted) final {
    OptionsPointer other = std::make_shared<const LineServerOptions>(std::move(wanted));
    const MutexLock lock(mutex_);
    if (!is_same_socket(*options_, *other)) return false;
    options_.swap(other);
    return true;
  }

  Task<> run(StopToken stop) final {
    TaskGroup watch(executor_.any());
    watch.spawn(give_up_later(given_up_, stop));
    co_await receive(std::move(stop));
    given_up_.request_stop();
    co_await watch.join();
  }

 protected:
  using OptionsPointer = std::shared_ptr<const LineServerOptions>;

  OptionsPointer options() const {
    const MutexLock lock(mutex_);
    return options_;
  }

  static Task<> look_up_names(OptionsPointer used, Ends* ends, StopToken stop) {
    ends->peer.names = co_await used->names->names_of(ends->peer.ip, stop);
    if (used->names_local_end)
      ends->local.names = co_await used->names->names_of(ends->local.ip, stop);
  }

  Task<> pass_on(LineSink* sink, Duration delivery_timeout) const {
    const auto passed = co_await sink->pass_on(delivery_timeout, given_up_.get_token());
    if (passed) co_return;
    const bool is_final = passed.error().kind() == ErrorKind::invalid;
    sink->drop(is_final                     ? "refused"
               : given_up_.stop_requested() ? "stopped"
                                            : "full",
               passed.error());
  }

  Admission& admission_;
  Executor& executor_;
  const Logger logger_;

 private:
  virtual Task<> receive(StopToken stop) = 0;

  static Task<> give_up_later(StopSource given_up, StopToken stop) {
    Event never;
    co_await never.wait(std::move(stop));
    co_await sleep_for(last_timeout, given_up.get_token());
    given_up.request_stop();
  }

  StopSource given_up_;
  mutable Mutex mutex_;
  OptionsPointer options_ GUARDED_BY(mutex_);
};

class StreamFeeder final : public SinkFeeder {
 public:
  using SinkFeeder::SinkFeeder;

  Result<> listen() {
    const auto on_refused = [this](std::string_view reason, std::string_view remote,
                                   std::string_view detail) {
      admission_.count_closed(reason);
      if (const auto used = options(); used->on_refused_connection)
        used->on_refused_connection(reason);
      logger_.warn("connection refused", {{"remote", remote}, {"err", detail}});
    };
    // Connections are served inside run(), which this object outlives.
    TRY(server_, net::StreamServer::create(
                     executor_.any(),
                     {.listen_address = options()->listen_address,
                      .unix_socket = options()->unix_socket,
                      .tls = options()->tls,
                      .logger = logger_,
                      .on_refused = on_refused},
                     [this](std::shared_ptr<net::Transport> transport, StopToken stop) {
                       return serve(std::move(transport), std::move(stop));
                     }));
    return {};
  }
  std::string address() const override { return server_->address(); }

 private:
  struct Connection {
    std::shared_ptr<net::Transport> transport;
    Admission::Ticket ticket;
    StreamGate::Holding holding;
    OptionsPointer options;  // The sink was created with these options.
    bool has_reservation = false;
    std::unique_ptr<LineSink> sink = nullptr;
    Ends ends{end_of(transport->remote_address()), end_of(transport->local_address())};
    bool has_ended = false;

    bool is_open() const { return !has_ended && !sink->is_broken(); }
  };

  Task<> receive(StopToken stop) override { return server_->run(std::move(stop)); }

  Task<> serve(std::shared_ptr<net::Transport> transport, StopToken stop) {
    try {
      // Thousands of connections may wait for memory, so their state is only allocated afterwards.
      if (admission_.holds_streams_back()) co_await admission_.wait_for_memory(stop);
      Connection connection{.transport = transport,
                            .ticket = Admission::Ticket(admission_),
                            .holding = StreamGate::Holding(gate_),
                            .options = options()};
      connection.sink = connection.options->make_sink(connection.ticket);
      if (co_await feed(&connection, stop)) co_return server_->hand_over(*transport);
      if (stop.stop_requested() && !transport->stream()->is_open()) {
        admission_.count_closed("stopped");
        logger_.warn("a connection was closed before all its data was read",
                     {{"remote", transport->remote_address()}});
      }
    } catch (const std::bad_alloc&) {
      admission_.count_closed("out_of_memory");
    }
  }

  // Returns true if the next server is to go on with the connection.
  Task<bool> feed(Connection* connection, StopToken stop) {
    connection->transport->stream()->stop_reading_ahead();
    for (bool may_hand_over = true; connection->is_open();) {
      const auto hands_over = [&] {
        return may_hand_over && stop.stop_requested() && server_->is_handing_over();
      };
      Result<> read;
      if (!hands_over()) read = co_await wait_for_data(connection, stop);
      if (!hands_over()) {
        co_await take_piece(connection, std::move(read), stream_piece_bytes, stop);
        continue;
      }
      if (co_await reach_end_of_record(connection, stop)) co_return true;
      may_hand_over = false;
      net::StreamServer::end_input(*connection->transport);
    }
    co_return false;
  }

  // Reads the bytes that have arrived for this server, and then the rest of the last record, since
  // the next server couldn't use half a record. Returns false if the rest doesn't arrive.
  Task<bool> reach_end_of_record(Connection* connection, StopToken stop) {
    net::Transport& transport = *connection->transport;
    boost::system::error_code ignored;
    size_t arrived = transport.stream()->socket().available(ignored);
    while (arrived > 0 && connection->is_open()) {
      const size_t size =
          co_await take_piece(connection, {}, std::min(arrived, stream_piece_bytes), stop);
      arrived = size > 0 ? arrived - size : 0;  // `arrived` includes TLS overhead.
    }
    const SteadyTime deadline = real_clock().steady() + record_end_timeout;
    while (connection->is_open() && !connection->sink->is_between_records()) {
      const Duration left = deadline - real_clock().steady();
      if (left <= 0s) co_return false;
      (void)co_await transport.wait_for_data(left);
      co_await take_piece(connection, {}, 1, stop);
    }
    co_return connection->is_open() && transport.stream()->is_open();
  }

  // Forwards the bytes that have arrived and returns their number. `read` is the result of the
  // preceding wait for data.
  Task<size_t> take_piece(Connection* connection, Result<> read, size_t bytes_max, StopToken stop) {
    net::Transport& transport = *connection->transport;
    Ends& ends = connection->ends;
    StreamGate::Holding& holding = connection->holding;
    if (const auto used = options(); used->names) co_await look_up_names(used, &ends, stop);
    if (!connection->has_reservation) co_await holding.wait_for_room(stop);
    const OptionsPointer used = options();
    if (std::exchange(connection->options, used) != used) {
      const auto former = std::exchange(connection->sink, used->make_sink(connection->ticket));
      connection->sink->continue_from(*former, ends);
    }
    LineSink& sink = *connection->sink;
    const size_t unfinished = sink.unfinished_bytes();
    const net::Transferred got = read ? add_piece(*connection, bytes_max) : net::Transferred();
    if (got.state == net::Transfer::failed) read = fail(transport.stream()->problem());
    connection->has_ended = !read || got.state == net::Transfer::ended;
    if (connection->has_ended) sink.finish(ends, stop.stop_requested() ? Result<>() : read);
    holding.set({.in_hand = connection->has_reservation ? 0 : unfinished + got.size});
    co_await pass_on(&sink, Duration::max());
    holding.set({.unfinished = sink.unfinished_bytes()});
    const std::string answer = sink.take_answer();
    if (!answer.empty() && !co_await transport.write(answer, {}, answer_timeout)) transport.close();
    co_return got.size;
  }

  // Reads the available bytes into the sink. The buffer only lives for the call, so an idle
  // connection has none. Returns the status of the last read and the total size.
  static net::Transferred add_piece(Connection& connection, size_t bytes_max) {
    net::Transport& transport = *connection.transport;
    const auto piece = std::make_unique_for_overwrite<char[]>(bytes_max);
    net::Transferred all;
    do {
      const net::Transferred got =
          transport.stream()->read(piece.get() + all.size, bytes_max - all.size);
      all = {got.state, all.size + got.size};
    } while (transport.is_secure() && all.state == net::Transfer::done &&
             all.size + tls_record_bytes_max <= bytes_max);
    if (all.size > 0) connection.sink->add({piece.get(), all.size}, connection.ends);
    return all;
  }

  // Waits for more data. For a long record, it first waits until memory is reserved for it.
  Task<Result<>> wait_for_data(Connection* connection, StopToken stop) {
    const size_t unfinished = connection->sink->unfinished_bytes();
    const bool is_large = unfinished > stream_piece_bytes;
    const bool had_reservation = std::exchange(connection->has_reservation, is_large);
    Duration timeout = options()->idle_timeout;
    if (is_large) {
      const size_t steps = (unfinished + reserved_step_bytes - 1) / reserved_step_bytes;
      CO_TRY(co_await connection->ticket.reserve_with_timeout(
          steps * reserved_step_bytes, had_reservation ? growth_timeout : Duration::max(), stop));
    } else {
      connection->ticket.release();
    }
    if ((is_large || connection->holding.is_in_the_way()) &&
        (timeout == Duration() || timeout > unfinished_record_timeout))
      timeout = unfinished_record_timeout;
    co_return co_await connection->transport->wait_for_data(timeout);
  }

  StreamGate gate_{admission_};
  std::unique_ptr<net::StreamServer> server_;
};

class DatagramFeeder final : public SinkFeeder {
 public:
  using SinkFeeder::SinkFeeder;

  Result<> listen() {
    TRY(socket_, net::UdpSocket::open(executor_.any(), options()->listen_address,
                                      options()->socket_buffer_bytes));
    address_ = socket_->address();
    return {};
  }
  std::string address() const override { return address_; }

 private:
  Task<> receive(StopToken stop) override {
    Admission::Ticket ticket(admission_);
    OptionsPointer used = options();
    auto sink = used->make_sink(ticket);
    // The hard limit for a datagram's size, whatever the settings allow.
    constexpr size_t datagram_bytes_max = 16 << 20;
    const size_t size = std::min(used->datagram_bytes_max, datagram_bytes_max);
    const auto buffer = std::make_unique_for_overwrite<char[]>(size);
    Ends ends{.peer = {}, .local = end_of(address())};
    while (true) {
      auto datagram = co_await socket_->receive(buffer.get(), size, stop);
      if (!datagram && datagram.error().kind() == ErrorKind::stopped) break;
      if (!datagram) {
        co_await sleep_for(pause_after_error, stop);
        continue;
      }
      if (const auto former = std::exchange(used, options()); former != used)
        sink = used->make_sink(ticket);
      for (size_t count = 1; !datagram->sender.empty(); ++count) {
        const bool is_other_peer = count == 1 || datagram->sender != ends.peer.ip;
        ends.peer.ip = std::move(datagram->sender);
        ends.peer.port = std::to_string(datagram->sender_port);
        if (used->names && is_other_peer) co_await look_up_names(used, &ends, stop);
        sink->add({buffer.get(), datagram->size}, ends);
        if (const std::string answer = sink->take_answer(); !answer.empty())
          socket_->answer(answer);
        if (count >= used->datagrams_at_once || sink->is_full()) break;
        datagram = socket_->receive_now(buffer.get(), size);
      }
      if (admission_.drops_datagrams()) {
        sink->drop("memory", Error("memory is short"));
      } else {
        co_await pass_on(sink.get(), datagram_timeout);
      }
      ticket.release();
      count_overflow();
    }
    socket_.reset();  // This frees the port now, however long this object lives.
  }

  void count_overflow() {
    const uint32_t dropped = socket_->take_dropped();
    if (dropped == 0) return;
    admission_.count_overflow(dropped, options()->overflow);
    logger_.warn("datagrams came faster than they were read, and are lost",
                 {{"address", address_}, {"datagrams", dropped}});
  }

  std::string address_;
  std::unique_ptr<net::UdpSocket> socket_;
};

template <class Feeder>
Result<std::unique_ptr<LineServer>> open_feeder(LineServerOptions options, Admission& admission,
                                                Executor& executor, Logger logger) {
  auto server =
      std::make_unique<Feeder>(std::move(options), admission, executor, std::move(logger));
  TRY(server->listen());
  return server;
}

}  // namespace

Result<std::unique_ptr<LineServer>> LineServer::create(LineServerOptions options,
                                                       Admission& admission, Executor& executor,
                                                       Logger logger) {
  const bool is_tcp = options.protocol == LineServerOptions::Protocol::tcp;
  return (is_tcp ? open_feeder<StreamFeeder> : open_feeder<DatagramFeeder>)(std::move(options),
                                                                            admission, executor,
                                                                            std::move(logger));
}

}  // namespace alloy::incoming
