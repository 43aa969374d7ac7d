#include "components/shared/incoming/admitted_http.h"

#include <algorithm>

#include "base/memory/memory_claim.h"
#include "components/shared/incoming/claimed_work.h"
#include "components/shared/incoming/request_weight.h"
#include "net/http/body_codec.h"

namespace alloy::incoming {
namespace {

constexpr std::string_view retry_after_seconds = "5";

class AdmittedBody final : public net::BodyReader {
 public:
  AdmittedBody(net::ServerRequest& request, std::shared_ptr<Admission::Ticket> ticket)
      : body_(std::move(request.body)),
        ticket_(std::move(ticket)),
        is_push_(request.method == "POST" || request.method == "PUT"),
        waits_for_permission_(request.headers.has_token("Expect", "100-continue")) {}

  Task<Result<std::string>> read() override {
    MemoryClaim::forbid_interruption();
    CO_TRY(std::string piece, co_await body_->read());
    read_bytes_ += piece.size();
    waits_for_permission_ = false;
    if (read_bytes_ == 0 && !is_push_) co_return piece;
    if (auto reserved = ticket_->reserve(read_bytes_); !reserved)
      co_return co_await refuse(std::move(reserved).error());
    if (!piece.empty()) co_return piece;
    CO_TRY(co_await ticket_->wait_for_rested_thread());
    MemoryClaim::allow_interruption();
    co_return piece;
  }
  Task<Result<std::string>> read_all(size_t size_max) override {
    MemoryClaim::forbid_interruption();
    const auto size = body_->size();
    if (!size) co_return co_await BodyReader::read_all(size_max);
    if (*size > size_max) co_return fail("http: request body too large", ErrorKind::full);
    if (*size == 0 && !is_push_) co_return std::string();
    if (auto reserved = ticket_->expect({.announced_bytes = *size}); !reserved)
      co_return co_await refuse(std::move(reserved).error());
    CO_TRY(std::string all, co_await body_->read_all(size_max));
    read_bytes_ += all.size();
    CO_TRY(ticket_->reserve(all.size()));
    CO_TRY(co_await ticket_->wait_for_rested_thread());
    MemoryClaim::allow_interruption();
    co_return all;
  }
  void set_timeout(Duration timeout) override { body_->set_timeout(timeout); }
  std::optional<uint64_t> size() const override { return body_->size(); }
  const net::Headers& trailers() const override { return body_->trailers(); }

  Admission::Ticket& ticket() const { return *ticket_; }
  uint64_t read_bytes() const { return read_bytes_; }

 private:
  // Discards the rest of the body, because many clients only read the response after sending all.
  Task<Result<std::string>> refuse(Error error) {
    ticket_->release();
    for (bool has_more = !waits_for_permission_; has_more;) {
      const auto piece = co_await body_->read();
      has_more = piece && !piece->empty();
    }
    co_return std::unexpected(std::move(error));
  }

  const std::unique_ptr<net::BodyReader> body_;
  const std::shared_ptr<Admission::Ticket> ticket_;
  const bool is_push_;
  bool waits_for_permission_;
  uint64_t read_bytes_ = 0;
};

// Returns null for requests that didn't come through a server, as in tests.
Admission::Ticket* ticket_of(const net::ServerRequest& request) {
  const auto* body = dynamic_cast<const AdmittedBody*>(request.body.get());
  return body != nullptr ? &body->ticket() : nullptr;
}

uint64_t sent_bytes_of(const net::ServerRequest& request, std::string_view unpacked) {
  const auto* body = dynamic_cast<const AdmittedBody*>(request.body.get());
  return body != nullptr ? body->read_bytes() : unpacked.size();
}

Result<> reserve_weight(const net::ServerRequest& request, uint64_t request_bytes,
                        uint64_t weight) {
  Admission::Ticket* ticket = ticket_of(request);
  if (ticket == nullptr || weight <= request_bytes * Admission::copies) return {};
  return ticket->reserve(request_bytes, weight);
}

Task<> call_handler(const net::Handler* handler, net::ServerRequest request,
                    net::ServerResponse* response) {
  *response = co_await (*handler)(std::move(request));
}

// The CORS headers are kept, so that pages of other origins can see the status.
void replace_answer(net::ServerResponse& response, int status, std::string_view text) {
  net::ServerResponse refusal = net::text_response(status, text);
  for (const net::Header& header : response.headers)
    if (header.name.starts_with("Access-Control-")) refusal.headers.add(header.name, header.value);
  response = std::move(refusal);
}

Task<net::ServerResponse> answer_admitted(Admission* admission,
                                          std::shared_ptr<const net::Handler> handler,
                                          net::ServerRequest request) {
  const auto ticket = std::make_shared<Admission::Ticket>(*admission);
  request.body = std::make_unique<AdmittedBody>(request, ticket);
  net::ServerResponse response;
  const Result<> claimed = co_await run_claimed(
      admission, call_handler(handler.get(), std::move(request), &response), 0);
  ticket->release();
  if (!claimed && claimed.error().kind() == ErrorKind::full) {
    replace_answer(response, 413, claimed.error().message());
    co_return response;
  }
  if (claimed && !ticket->is_told_to_retry()) co_return response;
  if (ticket->is_refused_for_end()) replace_answer(response, 503, Admission::program_ends);
  if (response.status != 503) replace_answer(response, 503, "short of memory, try again later");
  response.headers.set("Retry-After", std::string(retry_after_seconds));
  co_return response;
}

}  // namespace

net::Handler admitted(Admission& admission, net::Handler handler) {
  return [&admission, handler = std::make_shared<const net::Handler>(std::move(handler))](
             net::ServerRequest request) {
    return answer_admitted(&admission, handler, std::move(request));
  };
}

void count_rejections(Admission& admission, net::HttpServerOptions& options) {
  options.on_rejected = [&admission](net::Rejection reason, std::string_view, std::string_view) {
    admission.count_closed(net::rejection_name(reason));
  };
}

bool is_told_to_retry(const net::ServerRequest& request) {
  const Admission::Ticket* ticket = ticket_of(request);
  return (ticket != nullptr && ticket->is_told_to_retry()) || MemoryClaim::must_give_up();
}

Result<> reserve(const net::ServerRequest& request, uint64_t request_bytes) {
  Admission::Ticket* ticket = ticket_of(request);
  return ticket != nullptr ? ticket->reserve(request_bytes) : Result<>();
}

Result<std::string> unpack(const net::ServerRequest& request, std::string_view encoding,
                           std::string_view packed, size_t size_max) {
  Admission::Ticket* ticket = ticket_of(request);
  return ticket != nullptr ? ticket->unpack(encoding, packed, size_max)
                           : net::unpack_body(encoding, packed, size_max);
}

Result<> reserve_for_values(const net::ServerRequest& request, std::string_view text) {
  TRY(const uint64_t weight, weigh_text(text, sent_bytes_of(request, text)));
  return reserve_weight(request, text.size(), weight);
}

Result<> reserve_for_messages(const net::ServerRequest& request, std::string_view protobuf) {
  TRY(const uint64_t weight, weigh_protobuf(protobuf, sent_bytes_of(request, protobuf)));
  return reserve_weight(request, protobuf.size(), weight);
}

}  // namespace alloy::incoming
