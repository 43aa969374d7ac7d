#include "net/grpc/client.h"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include "net/grpc/channel.h"
#include "net/grpc/flow.h"
#include "net/grpc/metadata.h"
#include "net/grpc/until_called.h"
#include "net/http/client/echoed_credentials.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;

using ChannelPointer = std::shared_ptr<Channel>;
using CallPointer = std::shared_ptr<PendingCall>;

struct Client::State {
  ChannelPointer channel;
};

namespace {

// Asks for the end of a call from any thread.
struct Canceller {
  ChannelPointer channel;
  CallPointer call;
  void operator()() const {
    asio::post(channel->strand(), [own = *this] {
      own.channel->cancel(own.call, {Code::cancelled, "context canceled"});
    });
  }
};

CallPointer make_call(const Channel& channel, std::string method, CallOptions options) {
  auto call = std::make_shared<PendingCall>();
  call->method = std::move(method);
  call->compression = channel.options().compression;
  if (options.timeout > Duration::zero())
    call->deadline = channel.clock().steady() + options.timeout;
  call->options = std::move(options);
  return call;
}

// Extracts the single message of a unary response. `call` must not be used afterwards.
Response conclude(PendingCall& call, size_t size_max) {
  Response response = std::move(call.response);
  if (!response.status.is_ok()) return response;
  MessageReader& reader = call.stream->reader;
  if (reader.ready() != 1) {
    response.status = {Code::internal,
                       reader.ready() == 0
                           ? "cardinality violation: received no response message from "
                             "non-server-streaming RPC"
                           : "cardinality violation: expected <EOF> for non server-streaming RPCs, "
                             "but received another message"};
    return response;
  }
  auto unpacked =
      unpack(reader.take(response.status), call.stream->encoding, size_max, Code::internal);
  if (unpacked)
    response.message = *std::move(unpacked);
  else
    response.status = std::move(unpacked).error();
  return response;
}

class OpenCall final : public ClientCall {
 public:
  OpenCall(const ChannelPointer& channel, const CallPointer& call, StopToken stop)
      : channel_(channel), call_(call), on_stop_(std::move(stop), Canceller{channel, call}) {
    if (call->stream)
      flow_.emplace(call->connection, call->stream, channel->options().message_bytes_max);
  }
  ~OpenCall() override { Canceller{channel_, call_}(); }

  Task<std::optional<std::string>> read() override {
    if (!flow_) co_return std::nullopt;
    co_return co_await flow_->read();
  }

  Task<bool> write(std::string message) override {
    if (!flow_) co_return false;
    co_return co_await flow_->write(std::move(message), call_->compression);
  }

  void finish_writing() override {
    if (!flow_) return;
    asio::dispatch(channel_->strand(),
                   [call = call_] { call->connection->end_sending(*call->stream); });
  }

  Task<Status> finish() override {
    co_await until_called([this](std::function<void()> resume) {
      asio::dispatch(channel_->strand(), [call = call_, resume = std::move(resume)]() mutable {
        if (call->is_over) return resume();
        call->on_over = std::move(resume);
      });
    });
    co_return call_->response.status;
  }

  const Headers& metadata() const override { return call_->response.metadata; }
  const Headers& trailers() const override { return call_->response.trailers; }

 private:
  const ChannelPointer channel_;
  const CallPointer call_;
  std::optional<Flow> flow_;
  const std::stop_callback<Canceller> on_stop_;
};

}  // namespace

Client::Client(std::shared_ptr<State> state) : state_(std::move(state)) {}

Client::~Client() {
  asio::post(state_->channel->strand(), [channel = state_->channel] { channel->close(); });
}

Result<std::shared_ptr<Client>> Client::create(Executor& executor, ClientOptions options,
                                               Clock& clock) {
  TRY(Channel::Options checked, Channel::check(std::move(options)));
  const auto channel = std::make_shared<Channel>(
      executor.any(), [&executor] { return executor.blocking(); }, std::move(checked), clock);
  return std::shared_ptr<Client>(new Client(std::make_shared<State>(channel)));
}

Result<std::shared_ptr<Client>> Client::create(AnyExecutor executor, AnyExecutor blocking,
                                               ClientOptions options) {
  TRY(Channel::Options checked, Channel::check(std::move(options)));
  const auto channel = std::make_shared<Channel>(
      std::move(executor), [blocking = std::move(blocking)] { return blocking; },
      std::move(checked), real_clock());
  return std::shared_ptr<Client>(new Client(std::make_shared<State>(channel)));
}

Task<Response> Client::call(std::string method, Pieces message, CallOptions options,
                            StopToken stop) {
  const ChannelPointer channel = state_->channel;
  if (auto checked = check_metadata(options.metadata); !checked)
    co_return Response{.status = {Code::internal, checked.error().message()}};
  const CallPointer call = make_call(*channel, std::move(method), std::move(options));
  std::string memory;
  call->request =
      call->compression == Compression::none
          ? std::make_shared<Outgoing>(Packing::plain, message.joined(memory))
          : std::make_shared<Outgoing>(Packing::compressed, compress(message, call->compression));
  const std::stop_callback on_stop(stop, Canceller{channel, call});
  co_await until_called([&](std::function<void()> resume) {
    asio::dispatch(channel->strand(), [channel, call, resume = std::move(resume)]() mutable {
      call->on_over = std::move(resume);
      channel->begin(call);
    });
  });
  Response response = conclude(*call, channel->options().message_bytes_max);
  if (call->options.success_has_errors && !response.message.empty()) {
    hide_echoed_credentials(response.message, channel->options().metadata);
    hide_echoed_credentials(response.message, call->options.metadata);
  }
  co_return response;
}

Task<std::unique_ptr<ClientCall>> Client::open(std::string method, CallOptions options,
                                               StopToken stop) {
  const ChannelPointer channel = state_->channel;
  const CallPointer call = make_call(*channel, std::move(method), std::move(options));
  const auto checked = check_metadata(call->options.metadata);
  if (checked) {
    const std::stop_callback on_stop(stop, Canceller{channel, call});
    co_await until_called([&](std::function<void()> resume) {
      asio::dispatch(channel->strand(), [channel, call, resume = std::move(resume)]() mutable {
        call->on_placed = std::move(resume);
        channel->begin(call);
      });
    });
  } else {
    call->is_over = true;
    call->response.status = {Code::internal, checked.error().message()};
  }
  co_return std::make_unique<OpenCall>(channel, call, std::move(stop));
}

}  // namespace alloy::net::grpc
