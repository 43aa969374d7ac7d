#include "components/prometheus/exporter/statsd/listeners.h"

#include <cerrno>
#include <charconv>
#include <filesystem>
#include <sys/stat.h>

#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

#include "base/file.h"
#include "base/system/may_create.h"
#include "base/text.h"
#include "components/shared/incoming/stream_buffer.h"
#include "net/socket/dry_run_ports.h"
#include "net/socket/system_error.h"

namespace alloy::prometheus::exporter_statsd {
namespace {

namespace asio = boost::asio;
using asio::local::datagram_protocol;
using boost::system::error_code;

constexpr size_t packet_size_max = 65'535;
constexpr size_t gathered_events_max = 1000;
constexpr size_t line_size_max = 4096;
constexpr int udp_buffer_bytes = 1 << 20;
constexpr Duration pause_after_error = 100ms;

// Gathers events for the queue, which takes them as soon as it has room.
class QueueSink : public incoming::LineSink {
 public:
  explicit QueueSink(const CurrentHandler& current) : current_(current) {}

  Task<Result<>> pass_on(Duration, StopToken stop) final {
    packets_ = 0;
    const auto handler = current_.get();
    co_await handler->queue.add(std::exchange(events_, {}), std::move(stop));
    co_return Result<>();
  }
  void drop(std::string_view, const Error&) final {
    events_.clear();
    current_.get()->counters.udp_drops.add(std::exchange(packets_, 0));
  }

 protected:
  const CurrentHandler& current_;
  Events events_;
  double packets_ = 0;
};

class PacketSink final : public QueueSink {
 public:
  using QueueSink::QueueSink;

  void add(std::string_view packet, const incoming::Ends&) override {
    const auto handler = current_.get();
    handler->counters.udp_packets.add();
    ++packets_;
    for (const std::string_view line : split(packet, '\n')) handler->take(line, events_);
  }
  bool is_full() const override { return events_.size() >= gathered_events_max; }
};

class StreamSink final : public QueueSink {
 public:
  explicit StreamSink(const CurrentHandler& current) : QueueSink(current) {
    current_.get()->counters.tcp_connections.add();
  }

  void add(std::string_view bytes, const incoming::Ends&) override {
    const auto handler = current_.get();
    buffer_ += bytes;
    std::string_view rest = buffer_;
    for (size_t end = 0; !is_broken_ && (end = rest.find('\n')) != rest.npos;
         rest.remove_prefix(end + 1))
      take_line(*handler, rest.substr(0, end));
    if (!is_broken_ && rest.size() > line_size_max) take_line(*handler, rest);
    drop_front(buffer_, buffer_.size() - rest.size());
  }
  void finish(const incoming::Ends&, const Result<>& ending) override {
    if (!ending) current_.get()->counters.tcp_errors.add();
    if (!buffer_.empty()) take_line(*current_.get(), buffer_);
  }
  bool is_between_records() const override { return buffer_.empty(); }
  bool is_broken() const override { return is_broken_; }

 private:
  void take_line(const LineHandler& handler, std::string_view line) {
    is_broken_ = line.size() > line_size_max;
    if (is_broken_) return handler.counters.tcp_long_lines.add();
    if (line.ends_with('\r')) line.remove_suffix(1);
    handler.take(line, events_);
  }

  std::string buffer_;
  bool is_broken_ = false;
};

class UnixgramListener final : public Listener {
 public:
  UnixgramListener(Executor& executor, const LineHandler& line_handler)
      : strand_(executor.strand()),
        socket_(std::make_shared<datagram_protocol::socket>(strand_)),
        line_handler_(line_handler) {}
  ~UnixgramListener() override {
    error_code ignored;
    socket_->close(ignored);
    if (is_file_) std::filesystem::remove(path_, ignored);
  }

  Result<> open(const std::string& path, const std::string& mode, int buffer_bytes,
                const Logger& logger);
  std::string address() const override { return path_; }
  Task<> run(StopToken stop) override {
    TaskGroup group(strand_, TaskGroup::Strands::shared);
    group.spawn(receive(this, stop));
    co_await group.join();
  }

 private:
  static Task<> receive(UnixgramListener* self, StopToken stop);

  AnyExecutor strand_;
  std::shared_ptr<datagram_protocol::socket> socket_;
  const LineHandler& line_handler_;
  std::string path_;
  bool is_file_ = false;
};

Result<> UnixgramListener::open(const std::string& path, const std::string& mode, int buffer_bytes,
                                const Logger& logger) {
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    return fail("failed to listen on unixgram socket: listen unixgram " + path +
                ": bind: invalid argument");
  error_code error;
  const bool is_abstract = path.starts_with('@');
  if (!is_abstract && std::filesystem::exists(path, error))
    return fail(fmt::format("unixgram socket {} already exists", path));
  // "@name" is an abstract socket, which has no file.
  const std::string name = is_abstract ? std::string(1, '\0') + path.substr(1) : path;
  socket_->open(datagram_protocol(), error);
  if (!error) socket_->bind(datagram_protocol::endpoint(name), error);
  if (error)
    return fail(fmt::format("failed to listen on unixgram socket: listen unixgram {}: bind: {}",
                            path, net::errno_text(error.value())));
  if (buffer_bytes > 0)
    socket_->set_option(asio::socket_base::receive_buffer_size(buffer_bytes), error);
  path_ = path;
  is_file_ = !is_abstract;
  if (!is_file_) return {};
  unsigned bits = 0;
  const char* end = mode.data() + mode.size();
  if (mode.empty() || std::from_chars(mode.data(), end, bits, 8).ptr != end) {
    logger.warn("bad permission on unixgram socket, ignoring",
                {{"permission", mode}, {"socket", path}});
  } else if (::chmod(path.c_str(), bits) != 0) {
    logger.warn("failed to change unixgram socket permission",
                {{"socket", path}, {"err", net::errno_text(errno)}});
  }
  return {};
}

Task<> UnixgramListener::receive(UnixgramListener* self, StopToken stop) {
  std::stop_callback on_stop(stop, [strand = self->strand_, socket = self->socket_] {
    asio::post(strand, [socket] {
      error_code ignored;
      socket->cancel(ignored);
    });
  });
  const auto buffer = std::make_unique<char[]>(packet_size_max);
  while (!stop.stop_requested()) {
    // Senders on a unix socket wait while it is full.
    incoming::Admission& admission = self->line_handler_.admission;
    if (admission.holds_streams_back()) co_await admission.wait_for_memory(stop);
    if (stop.stop_requested()) break;
    error_code error;
    const size_t size =
        co_await self->socket_->async_receive(asio::buffer(buffer.get(), packet_size_max),
                                              asio::redirect_error(asio::use_awaitable, error));
    if (error) {
      if (!stop.stop_requested()) co_await sleep_for(pause_after_error, stop);
      continue;
    }
    self->line_handler_.counters.unixgram_packets.add();
    co_await self->line_handler_.queue.add(self->line_handler_.take_packet({buffer.get(), size}),
                                           stop);
  }
}

}  // namespace

void LineHandler::take(std::string_view line, Events& out) const {
  counters.lines.add();
  if (relay != nullptr) relay->add(line);
  parse_line(line, styles, counters, out);
}

Events LineHandler::take_packet(std::string_view packet) const {
  Events events;
  for (const std::string_view line : split(packet, '\n')) take(line, events);
  return events;
}

Result<std::unique_ptr<Listener>> listen_udp(Executor& executor, const std::string& address,
                                             int buffer_bytes, const CurrentHandler& current) {
  auto listener = incoming::LineServer::create(
      {.protocol = incoming::LineServerOptions::Protocol::udp,
       .listen_address = address,
       .make_sink =
           [&current](net::RequestMemory&) { return std::make_unique<PacketSink>(current); },
       .socket_buffer_bytes = buffer_bytes > 0 ? buffer_bytes : udp_buffer_bytes,
       .overflow = flow::lost(flow::metrics, "overflow")},
      current.get()->admission, executor, current.get()->logger);
  if (!listener) return fail("failed to start UDP listener: " + listener.error().message());
  return listener;
}

Result<std::unique_ptr<Listener>> listen_tcp(Executor& executor, const std::string& address,
                                             const CurrentHandler& current) {
  auto listener = incoming::LineServer::create(
      {.listen_address = address,
       .make_sink =
           [&current](net::RequestMemory&) { return std::make_unique<StreamSink>(current); }},
      current.get()->admission, executor, current.get()->logger);
  if (!listener) return fail("failed to start TCP listener: " + listener.error().message());
  return listener;
}

Result<> try_unixgram(Executor& executor, const std::string& path) {
  const auto refusal = [&](int error) {
    return fail(fmt::format("listen unixgram {}: bind: {}", path, net::errno_text(error)));
  };
  if (path.size() >= sizeof(sockaddr_un::sun_path)) return refusal(EINVAL);
  const bool is_abstract = path.starts_with('@');
  if (const auto problem = is_abstract ? std::error_code() : why_no_file(path))
    return refusal(problem.value());
  const bool is_taken = is_abstract
                            ? read_file("/proc/net/unix").value_or("").contains(" " + path + "\n")
                            : ::access(path.c_str(), F_OK) == 0;
  net::DryRunPorts& ports = net::DryRunPorts::add_to(executor.any());
  if (is_taken) ports.note({"unix " + path, "", refusal(EADDRINUSE).error()});
  if (!is_taken && !ports.note_bound({"unix " + path, ""})) return refusal(EADDRINUSE);
  return {};
}

Result<std::unique_ptr<Listener>> listen_unixgram(Executor& executor, const std::string& path,
                                                  const std::string& mode, int buffer_bytes,
                                                  const LineHandler& line_handler,
                                                  const Logger& logger) {
  auto listener = std::make_unique<UnixgramListener>(executor, line_handler);
  TRY(listener->open(path, mode, buffer_bytes, logger));
  return listener;
}

}  // namespace alloy::prometheus::exporter_statsd
