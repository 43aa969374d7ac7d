#include "services/cluster/http_cluster_calls.h"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "cluster/gossip/packet.h"

namespace alloy {
namespace {

constexpr std::string_view calls_folder = "component/";
// This header says that a message has no cluster name in front, which its first byte can't prove.
// Older releases don't send it, so the receiver has to guess.
constexpr std::string_view unnamed_header = "alloy-cluster-unnamed";
constexpr Duration call_connect_timeout = 2s;
constexpr Duration call_answer_timeout = 10s;
constexpr Duration reply_timeout = 2s;
// The longest pause while reading another node's request.
constexpr Duration call_read_timeout = 5s;
// Other nodes may have so many calls and bytes under way at a time.
constexpr size_t inbound_calls_max = 64;
constexpr size_t inbound_call_bytes_max = 64 << 20;

}  // namespace

HttpClusterCalls::HttpClusterCalls(AnyExecutor strand, Options options)
    : strand_(std::move(strand)),
      options_(std::move(options)),
      budget_(inbound_calls_max, inbound_call_bytes_max) {}

Cluster::Subscription HttpClusterCalls::serve(std::string id, Take take) {
  return add_taker(std::move(id),
                   [take = std::move(take)](std::string_view message) -> Result<std::string> {
                     TRY(take(message));
                     return std::string();
                   });
}

Cluster::Subscription HttpClusterCalls::reply(std::string id, Reply reply) {
  return add_taker(std::move(id), [reply = std::move(reply)](std::string_view) { return reply(); });
}

Cluster::Subscription HttpClusterCalls::add_taker(std::string id, Answer take) {
  const auto taker = std::make_shared<Taker>();
  taker->take = std::move(take);
  {
    const MutexLock lock(takers_->mutex);
    takers_->by_id[id] = taker;
  }
  return Cluster::Subscription([takers = takers_, id = std::move(id), taker] {
    {
      const MutexLock lock(takers->mutex);
      const auto known = takers->by_id.find(id);
      if (known != takers->by_id.end() && known->second == taker) takers->by_id.erase(known);
    }
    const WriteLock everybody_left(taker->inside);
    taker->is_gone = true;
  });
}

Task<Result<>> HttpClusterCalls::send(std::string node, std::string id, std::string message) {
  co_return co_await boost::asio::co_spawn(strand_,
                                           post(std::move(node), std::move(id), std::move(message)),
                                           boost::asio::use_awaitable);
}

Task<Result<>> HttpClusterCalls::post(std::string node, std::string id, std::string message) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) co_return fail("the program ends", ErrorKind::stopped);
  const std::vector<cluster::Peer> peers = options_.peers();
  const auto peer = std::ranges::find(peers, node, &cluster::Peer::name);
  if (peer == peers.end()) co_return fail(node + " is no node of the cluster", ErrorKind::stopped);
  const auto answer = co_await post_to(peer->address, std::move(id), std::move(message));
  // A firewall can refuse connections too, so that doesn't show that the node lacks the component.
  if (!answer && answer.error().kind() == ErrorKind::not_found)
    co_return fail(answer.error().message(), ErrorKind::stopped);
  if (!answer) co_return std::unexpected(answer.error());
  const int status = *answer;
  if (status == 200) co_return Result<>();
  co_return fail(fmt::format("{} answers with status {}", node, status),
                 status == 404 ? ErrorKind::not_found : ErrorKind::failed);
}

Task<Result<bool>> HttpClusterCalls::offer(cluster::Address to, std::string id,
                                           std::string message) {
  CO_TRY(const int status, co_await boost::asio::co_spawn(
                               strand_, post_to(std::move(to), std::move(id), std::move(message)),
                               boost::asio::use_awaitable));
  if (status != 200 && status != 404)
    co_return fail(fmt::format("unexpected status code {}", status));
  co_return status == 200;
}

Task<ClusterPoll::Replies> HttpClusterCalls::ask_all(std::string id) {
  Replies replies;
  TaskGroup asking(strand_, TaskGroup::Strands::shared);
  for (const cluster::Peer& peer : options_.all_peers())
    if (!peer.is_self) asking.spawn(ask(peer.address, id, &replies[peer.name]));
  co_await asking.join();
  co_return replies;
}

Task<> HttpClusterCalls::ask(cluster::Address to, std::string id, Result<std::string>* reply) {
  *reply = co_await fetch_reply(std::move(to), std::move(id));
}

Task<Result<std::string>> HttpClusterCalls::fetch_reply(cluster::Address to, std::string id) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) co_return fail("the program ends", ErrorKind::stopped);
  const auto call = co_await begin_call(std::move(to), std::move(id), "");
  // A refused connection has the kind not_found, but doesn't show that the node lacks the id.
  if (!call) co_return fail(call.error().message());
  CO_TRY(const int status, co_await (*call)->status(reply_timeout));
  if (status != 200) {
    co_return fail(fmt::format("unexpected status code {}", status),
                   status == 404 ? ErrorKind::not_found : ErrorKind::failed);
  }
  std::string reply;
  while (reply.size() <= reply_bytes_max) {
    CO_TRY(const std::string piece, co_await (*call)->read(reply_timeout));
    if (piece.empty()) co_return reply;
    reply += piece;
  }
  co_return fail("the reply is too long");
}

// Returns the status of the answer.
Task<Result<int>> HttpClusterCalls::post_to(cluster::Address to, std::string id,
                                            std::string message) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) co_return fail("the program ends", ErrorKind::stopped);
  CO_TRY(const auto call, co_await begin_call(std::move(to), std::move(id), std::move(message)));
  co_return co_await call->status(call_answer_timeout);
}

Task<Result<std::unique_ptr<net::Http2Call>>> HttpClusterCalls::begin_call(cluster::Address to,
                                                                           std::string id,
                                                                           std::string message) {
  CO_TRY(const auto connection, co_await connected(std::move(to)));
  auto call =
      connection->call("POST", fmt::format("{}{}{}", cluster::transport_path, calls_folder, id),
                       {{"content-type", std::string(cluster::transport_content_type)},
                        {std::string(unnamed_header), options_.cluster_name.empty() ? "1" : "0"}});
  call->write(cluster::label_header(options_.cluster_name) + message);
  call->finish();
  co_return call;
}

Task<Result<std::shared_ptr<net::Http2Peer>>> HttpClusterCalls::connected(cluster::Address to) {
  std::erase_if(connections_, [](const auto& each) { return !each.second->is_open(); });
  if (const auto known = connections_.find(to); known != connections_.end()) {
    co_return known->second;
  }
  CO_TRY(std::shared_ptr<net::Http2Peer> made,
         co_await net::Http2Peer::connect(strand_, cluster::format_ip(to.ip), to.port,
                                          call_connect_timeout, options_.tls));
  // Somebody else may have connected meanwhile; one connection is enough.
  const auto [place, is_new] = connections_.try_emplace(to, made);
  if (!is_new) made->close();
  co_return place->second;
}

Task<> HttpClusterCalls::close() {
  co_await boost::asio::co_spawn(strand_, close_connections(), boost::asio::use_awaitable);
}

Task<> HttpClusterCalls::close_connections() {
  for (const auto& [address, connection] : connections_) connection->close();
  co_await gate_.close();
  connections_.clear();
}

bool HttpClusterCalls::is_for(std::string_view path) {
  return path.starts_with(cluster::transport_path) &&
         path.substr(cluster::transport_path.size()).starts_with(calls_folder);
}

Task<net::ServerResponse> HttpClusterCalls::handle(net::ServerRequest request) {
  if (request.http_major != 2) co_return net::ServerResponse{.status = 505};
  // Browsers can't send this content type without a CORS preflight, which keeps web pages out.
  if (request.headers.get("content-type") != cluster::transport_content_type) {
    co_return net::text_response(400, "unexpected content type");
  }
  cluster::InboundBudget::Share share(budget_);
  if (!share.has_place()) co_return net::text_response(503, "too much at once");
  request.body->set_timeout(call_read_timeout);
  // The sender has given up by this deadline. A slow one must not occupy a slot for ever.
  const SteadyTime deadline = real_clock().steady() + call_answer_timeout;
  std::string body;
  while (true) {
    const auto piece = co_await request.body->read();
    if (!piece) co_return net::text_response(400, piece.error().message());
    if (piece->empty()) break;
    body += *piece;
    if (body.size() > message_bytes_max) co_return net::text_response(413, "message too large");
    if (!share.hold(body.size())) co_return net::text_response(503, "too much at once");
    if (real_clock().steady() > deadline) {
      co_return net::text_response(408, "request takes too long");
    }
  }
  const bool is_bare = options_.cluster_name.empty() && request.headers.get(unnamed_header) == "1";
  const auto message =
      is_bare ? Result<std::string_view>(body) : cluster::strip_label(body, options_.cluster_name);
  if (!message) co_return net::text_response(400, message.error().message());
  co_return hand_over(
      std::string_view(request.path).substr(cluster::transport_path.size() + calls_folder.size()),
      *message);
}

net::ServerResponse HttpClusterCalls::hand_over(std::string_view id,
                                                std::string_view message) const {
  std::shared_ptr<Taker> taker;
  {
    const MutexLock lock(takers_->mutex);
    if (const auto known = takers_->by_id.find(id); known != takers_->by_id.end()) {
      taker = known->second;
    }
  }
  if (taker) {
    const ReadLock inside(taker->inside);
    if (!taker->is_gone) {
      auto taken = taker->take(message);
      if (!taken) return net::text_response(503, taken.error().message());
      return {.body = *std::move(taken)};
    }
  }
  return net::text_response(404, "no such component");
}

}  // namespace alloy
