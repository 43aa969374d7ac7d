#include "services/http/served_page.h"

#include <fmt/format.h>

namespace alloy {
namespace {

Task<Result<>> send_page(std::string piece, NextPiece next,
                         std::shared_ptr<net::BodyWriter> writer) {
  while (!piece.empty()) {
    CO_TRY(co_await writer->write(std::exchange(piece, {})));
    CO_TRY(piece, next());
  }
  co_return Result<>();
}

}  // namespace

PageMemory::~PageMemory() {
  if (promised_bytes_ > 0) memory_->release(promised_bytes_);
}

bool PageMemory::take(size_t bytes) {
  // The first step is free, so that the usual pages can tell of an overload.
  constexpr size_t step_bytes = 2 << 20;
  const size_t before = bytes_.fetch_add(bytes);
  if (has_refused()) return false;
  const size_t more = ((before + bytes) / step_bytes - before / step_bytes) * step_bytes;
  if (more == 0 || memory_ == nullptr) return true;
  if (memory_->reserve(more))
    promised_bytes_ += more;
  else
    is_short_ = true;
  return !is_short_;
}

std::string PageMemory::reason() const {
  if (!is_short_) return fmt::format("the page takes more than {} MiB", page_bytes_max >> 20);
  return fmt::format("the page doesn't fit into what is left of the memory limit of {} MiB",
                     memory_->limit() >> 20);
}

net::ServerResponse PageMemory::refusal() const {
  return net::text_response(is_short_ ? 503 : 500, reason());
}

net::ServerResponse answer_in_pieces(std::string content_type, NextPiece next) {
  constexpr size_t whole_bytes_max = 256 << 10;
  net::ServerResponse response{.compress = true};
  response.headers.set("Content-Type", std::move(content_type));
  while (response.body.size() < whole_bytes_max) {
    auto piece = next();
    if (!piece) return net::text_response(500, piece.error().message());
    if (piece->empty()) return response;
    if (response.body.empty())
      response.body = *std::move(piece);
    else
      response.body += *piece;
  }
  response.stream = [first = std::exchange(response.body, {}),
                     next = std::move(next)](std::shared_ptr<net::BodyWriter> writer) mutable {
    return send_page(std::move(first), std::move(next), std::move(writer));
  };
  return response;
}

}  // namespace alloy
