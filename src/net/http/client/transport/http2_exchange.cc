#include "net/http/client/transport/http2_exchange.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "net/http/client/transport/http2_client_session.h"

namespace alloy::net {
namespace {

// Held data is passed on in pieces of this size, so that the receiver can pause again.
constexpr size_t held_piece_bytes = 16 << 10;

// The session and the exchange are only used until the request has been ended.
class ExchangeRequest final : public Http2Request {
 public:
  ExchangeRequest(Http2ClientSession& session, const Exchange& exchange)
      : session_(session), exchange_(exchange) {}

  void take_field(std::string_view name, std::string_view value) override {
    if (name != ":status")
      return keep(receiver().receive_head_line(fmt::format("{}: {}", name, value)));
    is_interim_ = value.starts_with('1');
    keep(receiver().receive_head_line(fmt::format("HTTP/2 {}", value)));
  }

  bool take_head() override {
    keep(receiver().receive_head_line(""));
    if (!is_interim_) session_.widen_window(*this, exchange_.throttle.get());
    return !is_interim_;
  }

  void take_data(std::string_view data) override {
    if (held_.empty() && !receiver().is_held())
      hand_on(data);
    else
      held_ += data;
  }

  void hand_on_held() {
    // Opening the window may send frames but receives none, so `held_` stays unchanged.
    std::string_view rest = held_;
    while (!rest.empty() && !is_in_refused && !receiver().is_held()) {
      const std::string_view piece = rest.substr(0, held_piece_bytes);
      rest.remove_prefix(piece.size());
      hand_on(piece);
    }
    if (rest.size() < held_.size()) held_ = std::string(rest);
  }

  // What came before a connection broke is still handed on.
  bool is_done() const { return is_in_refused || (is_over() && held_.empty()); }

 private:
  Receiver& receiver() const { return *exchange_.receiver; }

  void hand_on(std::string_view data) {
    keep(receiver().receive_body(data));
    session_.confirm(*this, data.size());
  }

  void keep(bool is_accepted) {
    if (is_accepted) return;
    is_in_refused = true;
    changed.notify();
  }

  Http2ClientSession& session_;
  const Exchange& exchange_;
  bool is_interim_ = false;
  std::string held_;
};

bool is_sent_as_it_is(const Header& field) {
  if (equals_ignoring_case(field.name, "TE")) return field.value == "trailers";
  return !http2::is_connection_field(field.name) && !equals_ignoring_case(field.name, "Host") &&
         !equals_ignoring_case(field.name, "Content-Length");
}

void send_head(Http2ClientSession& session, const std::shared_ptr<ExchangeRequest>& request,
               const Exchange& exchange, const Url& url) {
  const std::string authority = exchange.headers.contains("Host")
                                    ? std::string(exchange.headers.get("Host"))
                                    : url.host_field();
  std::vector<http2::Field> fields = {{":method", exchange.method},
                                      {":scheme", url.scheme},
                                      {":authority", authority},
                                      {":path", exchange.target}};
  // nghttp2 writes the names in lower case.
  for (const Header& field : exchange.headers) {
    if (is_sent_as_it_is(field)) fields.push_back({field.name, trim(field.value)});
  }
  const std::string length = std::to_string(exchange.body.size());
  if (exchange.has_body())
    fields.push_back({"content-length", length, http2::Field::Repeats::seldom});
  session.begin(request, fields);
}

}  // namespace

Task<Http2Outcome> exchange_over(std::shared_ptr<Http2ClientSession> session,
                                 std::shared_ptr<Exchange> exchange, const Url* url,
                                 SteadyTime deadline, StopToken stop) {
  const auto request = std::make_shared<ExchangeRequest>(*session, *exchange);
  const auto body = std::make_shared<http2::Outgoing>(exchange->body);
  request->add(body);
  request->is_out_ended = true;
  if (exchange->throttle) exchange->throttle->set_resume([request] { request->changed.notify(); });
  send_head(*session, request, *exchange, *url);
  if (exchange->headers.has_token("Connection", "close")) session->retire();
  Http2Outcome outcome;
  while (outcome.result && !request->is_done()) {
    const Duration left = std::clamp<Duration>(deadline - real_clock().steady(), 0s, 24h);
    const Wake wake = co_await request->changed.wait(stop, left);
    if (wake == Wake::stopped)
      outcome.result = fail("context canceled", ErrorKind::stopped);
    else if (wake == Wake::elapsed && real_clock().steady() >= deadline)
      outcome.result = fail("context deadline exceeded", ErrorKind::timeout);
    else
      request->hand_on_held();
  }
  if (outcome.result && request->broken)
    outcome = {std::unexpected(*request->broken), request->is_unprocessed, request->needs_http1};
  if (exchange->throttle) exchange->throttle->set_resume(nullptr);
  session->end(*request, body.get());
  co_return outcome;
}

}  // namespace alloy::net
