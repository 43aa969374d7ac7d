#include "services/http/served_page.h"

#include <fmt/format.h>

#include "net/http/server/kept_bytes.h"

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
  const size_t before = bytes_.fetch_add(bytes);
  if (has_refused()) return false;
  return promise(((before + bytes) / step_bytes - before / step_bytes) * step_bytes);
}

bool PageMemory::promise(size_t bytes) {
  if (bytes < step_bytes || memory_ == nullptr) return true;
  if (memory_->reserve(bytes))
    promised_bytes_ += bytes;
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

net::ServerResponse answer_in_pieces(std::string content_type, NextPiece next, size_t kept_bytes) {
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
  // Sending also needs memory for one piece and for the state of the compressor.
  constexpr size_t sending_bytes = 2 << 20;
  response.headers.set(net::kept_bytes_header, std::to_string(kept_bytes + sending_bytes));
  response.stream = [first = std::exchange(response.body, {}),
                     next = std::move(next)](std::shared_ptr<net::BodyWriter> writer) mutable {
    return send_page(std::move(first), std::move(next), std::move(writer));
  };
  return response;
}

}  // namespace alloy
