#include "net/grpc/channel.h"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <fmt/format.h>

#include "base/strand.h"
#include "net/address.h"
#include "net/grpc/metadata.h"
#include "net/grpc/resolve.h"
#include "net/http/client/echoed_credentials.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;

namespace {

// The minimum time between DNS lookups, which are repeated when a connection fails.
constexpr Duration resolve_interval_min = 30s;
constexpr Duration resolve_retry = 1s;
// The maximum number of tries for a call that the server refuses without processing it.
constexpr unsigned tries_max = 5;

const Status overdue{Code::deadline_exceeded, "context deadline exceeded"};
const Status closing{Code::cancelled, "grpc: the client connection is closing"};

// As in Go, the name for TLS is the name of the server in calls, too.
std::string authority_of(const ClientOptions& options, const Target& target) {
  if (!options.authority.empty()) return options.authority;
  if (options.tls && !options.tls->server_name.empty()) return options.tls->server_name;
  return target.authority;
}

}  // namespace

Result<Channel::Options> Channel::check(ClientOptions options) {
  TRY(check_metadata(options.metadata));
  TRY(Target target, parse_target(options.target));
  return Options{std::move(options), std::move(target)};
}

Channel::Channel(const AnyExecutor& executor, std::function<AnyExecutor()> blocking,
                 Options options, Clock& clock)
    : blocking_(std::move(blocking)),
      options_(std::move(options.client)),
      target_(std::move(options.target)),
      authority_(authority_of(options_, target_)),
      clock_(clock),
      strand_(strand_on(executor)),
      alarm_(strand_, clock, [this] { ring(); }) {}

void Channel::begin(const CallPointer& call) {
  // The call may have been cancelled before it began, without any notification.
  if (std::exchange(call->is_over, false)) return finish(call, std::move(call->response.status));
  call->at = calls_.insert(calls_.end(), call);
  call->is_listed = true;
  if (call->deadline != SteadyTime::max()) alarm_.set(call->deadline);
  place(call);
}

// Finds a connection for a call, or has it wait for one. Backends that have none are asked to
// connect even if another one takes the call.
void Channel::place(const CallPointer& call) {
  if (is_closed_) return finish(call, closing);
  bool is_waiting = resolve();
  SteadyTime retry_at = backends_.empty() ? resolve_at_ : SteadyTime::max();
  Status problem = problem_;
  std::shared_ptr<ClientConnection> chosen;
  for (size_t i = 0, first = next_; i < backends_.size(); ++i) {
    const size_t at = (first + i) % backends_.size();
    Backend& backend = *backends_[at];
    const auto connection = backend.connection();
    if (connection && !chosen) {
      chosen = connection;
      next_ = at + 1;
    } else if (!connection) {
      is_waiting |= backend.connect();
      retry_at = std::min(retry_at, backend.retry_at());
      problem = backend.problem();
    }
  }
  // The connection attempt above may have ended at once and placed the call itself.
  if (call->stream || call->is_over) return;
  if (chosen) return send(call, chosen);
  if (is_waiting) return;
  if (!call->options.wait_for_ready) return finish(call, std::move(problem));
  alarm_.set(retry_at);
}

void Channel::send(const CallPointer& call, std::shared_ptr<ClientConnection> connection) {
  std::string timeout;
  if (call->deadline != SteadyTime::max())
    timeout = encode_timeout(call->deadline - clock_.steady());
  std::vector<Field> fields = {{":method", "POST"},
                               {":scheme", options_.tls ? "https" : "http"},
                               {":path", call->method},
                               {":authority", authority_},
                               {"content-type", "application/grpc"},
                               {"user-agent", options_.user_agent},
                               {"te", "trailers"}};
  if (call->compression != Compression::none)
    fields.push_back({"grpc-encoding", name_of(call->compression)});
  fields.push_back({"grpc-accept-encoding", accepted_compressions()});
  if (!timeout.empty()) fields.push_back({"grpc-timeout", timeout, Field::Repeats::seldom});
  std::vector<std::string> values;
  values.reserve(options_.metadata.size() + call->options.metadata.size());
  for (const Headers* metadata : {&options_.metadata, &std::as_const(call->options.metadata)}) {
    for (const Header& field : *metadata)
      fields.push_back({field.name, values.emplace_back(encode_value(field.name, field.value))});
  }

  const auto stream = std::make_shared<ClientStream>(options_.message_bytes_max);
  stream->request = call->request;
  stream->done = [self = shared_from_this(), call] { self->end_try(call); };
  call->stream = stream;
  call->connection = std::move(connection);
  ++call->tries;
  call->connection->call(stream, fields);
  if (call->on_placed) std::exchange(call->on_placed, nullptr)();
}

void Channel::end_try(const CallPointer& call) {
  // An unprocessed call can safely be sent again, because the server has not seen it.
  const bool is_again =
      call->stream->is_unprocessed && call->request && call->tries < tries_max && !is_closed_;
  if (is_again) {
    call->stream = nullptr;
    return place(call);
  }
  if (call->options.tls_state)
    *call->options.tls_state = call->connection->tls_state().value_or(TlsState());
  call->response = std::move(call->stream->response);
  Status& status = call->response.status;
  // The server has a clock, too, and may be the first to cancel.
  if (status.code == Code::cancelled && call->deadline <= clock_.steady()) status = overdue;
  if (!status.message.empty()) {
    hide_echoed_credentials(status.message, options_.metadata);
    hide_echoed_credentials(status.message, call->options.metadata);
  }
  finish(call, std::move(status));
}

void Channel::finish(const CallPointer& call, Status status) {
  if (std::exchange(call->is_over, true)) return;
  if (std::exchange(call->is_listed, false)) calls_.erase(call->at);
  call->response.status = std::move(status);
  if (call->on_placed) std::exchange(call->on_placed, nullptr)();
  if (call->on_over) std::exchange(call->on_over, nullptr)();
}

void Channel::cancel(const CallPointer& call, Status why) {
  if (call->is_over) return;
  if (call->stream) return call->connection->cancel(*call->stream, std::move(why));
  finish(call, std::move(why));
}

void Channel::ring() {
  const SteadyTime now = clock_.steady();
  for (const CallPointer& call : std::vector(calls_.begin(), calls_.end())) {
    if (call->is_over) continue;
    if (call->deadline <= now && call->stream)
      call->connection->expire(*call->stream, overdue);
    else if (call->deadline <= now)
      finish(call, overdue);
    else if (call->deadline != SteadyTime::max())
      alarm_.set(call->deadline);
  }
  place_waiting();
}

void Channel::place_waiting() {
  for (const CallPointer& call : std::vector(calls_.begin(), calls_.end())) {
    if (!call->is_over && !call->stream) place(call);
  }
}

bool Channel::resolve() {
  const bool is_due = is_stale_ && !is_resolving_ && clock_.steady() >= resolve_at_;
  if (is_due) {
    is_resolving_ = true;
    asio::co_spawn(strand_, run_resolution(shared_from_this()),
                   [](const std::exception_ptr& thrown) { ASSERT(thrown == nullptr); });
  }
  return is_resolving_ && backends_.empty();
}

Task<> Channel::run_resolution(std::shared_ptr<Channel> self) {
  const auto found = co_await resolve_target(self->target_, self->options_, self->blocking_);
  if (self->is_closed_) co_return;
  self->is_resolving_ = false;
  const SteadyTime now = self->clock_.steady();
  if (found) {
    self->is_stale_ = false;
    self->resolve_at_ = now + resolve_interval_min;
    self->use(*found);
  } else {
    self->resolve_at_ = now + resolve_retry;
    self->problem_ = {Code::unavailable, "name resolver error: " + found.error().message()};
  }
  self->place_waiting();
}

void Channel::use(const std::vector<Endpoint>& endpoints) {
  if (options_.balancer == Balancer::pick_first) {
    if (backends_.empty())
      backends_ = {make_backend(endpoints)};
    else
      backends_.front()->set_endpoints(endpoints);
    return;
  }
  std::vector<std::shared_ptr<Backend>> used;
  for (const Endpoint& endpoint : endpoints) {
    const auto same = std::ranges::find_if(backends_, [&](const auto& backend) {
      return backend && backend->endpoints()[0] == endpoint;
    });
    used.push_back(same == backends_.end() ? make_backend({endpoint})
                                           : std::exchange(*same, nullptr));
  }
  for (const auto& gone : std::exchange(backends_, std::move(used))) {
    if (gone) gone->close(Backend::Farewell::after_calls);
  }
}

std::shared_ptr<Backend> Channel::make_backend(std::vector<Endpoint> endpoints) {
  return std::make_shared<Backend>(std::move(endpoints), options_,
                                   std::string(split_at_port(authority_).host), strand_, clock_,
                                   [this] { backend_changed(); });
}

void Channel::backend_changed() {
  is_stale_ = true;  // The host name may resolve differently by now.
  place_waiting();
}

void Channel::close() {
  if (std::exchange(is_closed_, true)) return;
  alarm_.stop();
  for (const CallPointer& call : std::vector(calls_.begin(), calls_.end())) cancel(call, closing);
  for (const auto& backend : std::exchange(backends_, {})) backend->close(Backend::Farewell::now);
}

}  // namespace alloy::net::grpc
