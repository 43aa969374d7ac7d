#include "net/socket/client_connection.h"

#include <sys/socket.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "net/socket/open_stream.h"
#include "net/tls/tls_client_context.h"

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// The state that timers and stop callbacks use. It can outlive the connection.
struct Line {
  Line(const AnyExecutor& strand, std::shared_ptr<SocketStream> opened)
      : stream(std::move(opened)), timer(strand) {}

  void end(bool& why) {
    why = true;
    stream->close();
  }

  const std::shared_ptr<SocketStream> stream;
  asio::steady_timer timer;
  bool is_expired = false;
  bool is_stopped = false;
};

class Connection final : public ClientConnection {
 public:
  Connection(const AnyExecutor& strand, std::shared_ptr<SocketStream> stream, SteadyTime deadline,
             StopToken stop)
      : line_(std::make_shared<Line>(strand, std::move(stream))),
        on_stop_(std::move(stop), StopHandler{line_, strand}) {
    Connection::set_deadline(deadline);
  }
  ~Connection() override {
    line_->timer.cancel();
    line_->stream->close();
  }

  void set_deadline(SteadyTime deadline) override {
    line_->timer.expires_at(deadline);
    line_->timer.async_wait([weak = std::weak_ptr(line_)](const error_code& error) {
      const auto line = weak.lock();
      if (!error && line) line->end(line->is_expired);
    });
  }

  Task<Result<>> start_tls(TlsClientOptions options, std::string server_name) override {
    CO_TRY(auto context, TlsClientContext::create(options));
    const Result<> shaken =
        co_await line_->stream->start_tls(std::move(context), std::move(server_name), "");
    if (!shaken) co_return problem("tls", shaken.error().message());
    co_return Result<>();
  }

  Task<Result<size_t>> read(char* data, size_t size) override {
    const Transferred got = co_await line_->stream->read_some(data, size);
    if (got.state == Transfer::failed) co_return problem("read", line_->stream->problem());
    co_return got.size;
  }

  Task<Result<>> write(std::string_view data) override {
    const Transferred sent = co_await line_->stream->write_all(data);
    if (sent.state == Transfer::failed) co_return problem("write", line_->stream->problem());
    co_return Result<>();
  }

  void end_sending() override { line_->stream->end_sending(); }
  Result<> check_alert() const override {
    if (line_->stream->alert().empty()) return {};
    return fail(line_->stream->alert());
  }
  std::optional<TlsState> tls_state() const override { return line_->stream->tls_state(); }
  Result<> check_reset() override {
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(line_->stream->socket().native_handle(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0) return {};
    return fail("write: connection reset by peer");
  }

 private:
  struct StopHandler {
    std::shared_ptr<Line> line;
    AnyExecutor strand;
    void operator()() const {
      asio::post(strand, [kept = line] { kept->end(kept->is_stopped); });
    }
  };

  std::unexpected<Error> problem(std::string_view step, const std::string& otherwise) const {
    if (line_->is_stopped) return fail("context canceled", ErrorKind::stopped);
    if (line_->is_expired) return fail(fmt::format("{}: i/o timeout", step), ErrorKind::timeout);
    return fail(otherwise);
  }

  std::shared_ptr<Line> line_;
  std::stop_callback<StopHandler> on_stop_;
};

}  // namespace

Task<Result<std::unique_ptr<ClientConnection>>> ClientConnection::connect(Destination destination,
                                                                          SteadyTime deadline,
                                                                          StopToken stop) {
  return connect_to_any({std::move(destination)}, deadline, std::move(stop));
}

Task<Result<std::unique_ptr<ClientConnection>>> ClientConnection::connect_to_any(
    std::vector<Destination> destinations, SteadyTime deadline, StopToken stop) {
  Opened opened = co_await open_stream(std::move(destinations), {}, deadline, stop);
  CO_TRY(auto stream, std::move(opened.stream));
  co_return std::make_unique<Connection>(co_await asio::this_coro::executor, std::move(stream),
                                         deadline, std::move(stop));
}

}  // namespace alloy::net
