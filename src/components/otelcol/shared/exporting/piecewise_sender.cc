#include "components/otelcol/shared/exporting/piecewise_sender.h"

#include <algorithm>
#include <ranges>

#include "base/clock.h"
#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_share.h"
#include "components/otelcol/shared/exporting/resource_groups.h"
#include "signals/otlp/batch_cost.h"

namespace alloy::otelcol {
namespace {

Sending cancelled() { co_return Refusal{.message = "context canceled"}; }

void begin_next_piece(const ExportRequest& request) {
  *request.parts_sent = 0;
  request.left_out->done_parts.clear();
}

// Any number of exporters may work off a backlog at once, so their pieces shrink while the program
// has more than half of its memory. None of them waits for the backend of another.
size_t present_piece_bytes(const OutputLimits& limits) {
  constexpr size_t shrinking = 8;
  const uint64_t limit = program_memory_limit();
  const bool is_short = limit > 0 && resident_bytes() > limit / 2;
  return is_short ? limits.piece_bytes / shrinking : limits.piece_bytes;
}

// A sender needs the item, its text and the request with that text at the same time.
size_t bytes_for_item(const OutputLimits& limits, size_t encoded_bytes) {
  const size_t share =
      bytes_of_share({.parts = 4, .bytes_max = limits.bytes_for_whole(encoded_bytes)});
  return std::max(share, limits.piece_bytes);
}

// The memory ceiling also stops a writer that ignores its budget. It leaves room because writers
// build a whole string before charging for it, and a growing string doubles its memory.
uint64_t ceiling_for(size_t bytes_max) {
  constexpr uint64_t decoding_bytes = 16 << 20;
  const uint64_t share = bytes_of_share({.parts = 2, .bytes_max = 512 << 20});
  return std::max<uint64_t>(share, 2 * bytes_max) + decoding_bytes;
}

}  // namespace

struct PiecewiseSender::Written {
  Sending sending = {};  // The task is invalid if the piece doesn't fit.
  size_t bytes = 0;
  std::shared_ptr<void> share = nullptr;  // While held, the piece counts as in flight.
};

// Keeps the rest of a request from one attempt to the next, also across a reload.
struct PiecewiseSender::Cutting {
  struct Piece {
    std::string encoded;
    size_t items = 0;
    bool is_part_of_resource = false;
  };

  bool is_whole = true;                                 // False if the request had to be cut.
  std::vector<Piece> open = {};                         // A stack of the unsent pieces.
  std::shared_ptr<PieceWriter> first_writer = nullptr;  // The writer that began this piece.
  // The bytes written so far for the current resource and for the whole request.
  size_t resource_bytes = 0;
  size_t request_bytes = 0;

  // Resources are kept apart first, so that one that is too large doesn't take others with it.
  void cut(const ExportRequest& whole, bool is_part_of_resource, size_t least_bytes,
           const OutputLimits& limits) {
    is_whole = false;
    if (auto halves = halve_resources(whole.signal, whole.encoded); !halves.empty()) {
      for (otlp::Part& half : std::views::reverse(halves))
        if (half.items > 0) open.push_back({std::move(half.encoded), half.items});
      return;
    }
    if (!is_part_of_resource) resource_bytes = 0;
    if (whole.items <= 1) {
      spend(limits.piece_bytes);
      return whole.left_out->add(whole.items, "an item becomes too large in the backend's format");
    }
    if (least_bytes > limits.resource_bytes)
      return whole.left_out->add(whole.items,
                                 "their resource is too large to be sent with each of them");
    std::vector<otlp::Part> halves =
        otlp::split(whole.signal, whole.encoded, (whole.items + 1) / 2);
    for (auto half = halves.rbegin(); half != halves.rend(); ++half)
      open.push_back({std::move(half->encoded), half->items, true});
  }

  void spend(size_t bytes) {
    resource_bytes += bytes;
    request_bytes += bytes;
  }
  bool has_room_for(const Piece& piece, const OutputLimits& limits) const {
    return request_bytes < limits.request_bytes &&
           (!piece.is_part_of_resource || resource_bytes < limits.resource_bytes);
  }
};

// For a piece that isn't written at all, the result's `bytes` is a lower bound of its size.
Task<PiecewiseSender::Written> PiecewiseSender::write(ExportRequest piece, Cutting* cutting,
                                                      StopToken stop) {
  if (*piece.parts_sent == 0 || !cutting->first_writer) cutting->first_writer = writer_;
  piece.first_writer = cutting->first_writer.get();
  // A memory limit makes pieces smaller, but one piece per consumer would still exceed it.
  const bool is_limited = limits_.piece_bytes < OutputLimits::piece_bytes_max;
  const size_t under_way_max = is_limited ? limits_.piece_bytes / 2 : 2 * limits_.piece_bytes;
  // Under a memory limit, a piece that is still being encoded already counts as in flight.
  const size_t claimed = is_limited ? limits_.piece_bytes : 0;
  for (size_t seen = bytes_under_way_;; seen = bytes_under_way_) {
    if (stop.stop_requested()) co_return Written{cancelled()};
    if (seen > under_way_max) {
      co_await sleep_for(5ms, stop);
    } else if (bytes_under_way_.compare_exchange_weak(seen, seen + claimed)) {
      break;
    }
  }
  const auto share_of = [this](size_t bytes) {
    return std::shared_ptr<void>(nullptr, [this, bytes](void*) { bytes_under_way_ -= bytes; });
  };
  const auto writing = share_of(claimed);
  // A partly sent piece must not be cut differently, or the backend would get some data twice.
  const bool has_begun = *piece.parts_sent > 0 || !piece.left_out->done_parts.empty();
  const size_t bytes_max = piece.items <= 1 ? bytes_for_item(limits_, piece.encoded.size())
                           : has_begun      ? limits_.piece_bytes
                                            : present_piece_bytes(limits_);
  const size_t least =
      piece.first_writer->repeats_resources(piece.signal)
          ? otlp::repeated_bytes({.signal = piece.signal, .encoded = piece.encoded})
          : 0;
  if (least > bytes_max) co_return Written{.bytes = least};
  OutputBudget budget(bytes_max);
  Result<Sending> sending =
      under_ceiling(ceiling_for(bytes_max), [&] { return writer_->write(piece, budget, stop); });
  if (!sending || budget.is_exceeded()) co_return Written{.bytes = least};
  bytes_under_way_ += budget.taken();
  co_return Written{*std::move(sending), std::max(least, budget.taken()), share_of(budget.taken())};
}

Sending PiecewiseSender::send(ExportRequest request, StopToken stop) {
  if (auto refusal = co_await writer_->prepare(stop)) co_return refusal;
  std::shared_ptr<void> for_one_attempt;
  std::shared_ptr<void>& kept = request.kept != nullptr ? *request.kept : for_one_attempt;
  request.kept = nullptr;
  const auto cutting = kept ? std::static_pointer_cast<Cutting>(kept) : std::make_shared<Cutting>();
  if (cutting->is_whole) {
    Written whole = co_await write(request, cutting.get(), stop);
    if (whole.sending.valid()) {
      std::optional<Refusal> refusal = co_await std::move(whole.sending);
      if (refusal && *request.parts_sent > 0) kept = cutting;
      co_return refusal;
    }
    cutting->cut(request, /*is_part_of_resource=*/false, whole.bytes, limits_);
    begin_next_piece(request);
    kept = cutting;
  }
  co_return co_await send_pieces(request, cutting.get(), stop);
}

Sending PiecewiseSender::send_pieces(ExportRequest request, Cutting* cutting, StopToken stop) {
  LeftOut& left_out = *request.left_out;
  request.memory = nullptr;
  while (!cutting->open.empty()) {
    Cutting::Piece piece = std::move(cutting->open.back());
    cutting->open.pop_back();
    if (!cutting->has_room_for(piece, limits_)) {
      left_out.add(piece.items, "their request becomes too large in the backend's format");
      continue;
    }
    request.encoded = piece.encoded;
    request.items = piece.items;
    Written written = co_await write(request, cutting, stop);
    bool is_too_large = !written.sending.valid();
    std::optional<Refusal> refusal;
    if (!is_too_large) refusal = co_await std::move(written.sending);
    if (refusal && refusal->is_too_large && piece.items > 1 && *request.parts_sent == 0)
      is_too_large = true;
    if (is_too_large) {
      cutting->cut(request, piece.is_part_of_resource, written.bytes, limits_);
    } else if (refusal && !refusal->is_permanent) {
      cutting->open.push_back(std::move(piece));
      co_return refusal;
    } else {
      if (refusal) request.is_done_with_part(piece.items, refusal);
      cutting->spend(written.bytes);
      ++left_out.done_pieces;
    }
    begin_next_piece(request);
  }
  co_return std::nullopt;
}

}  // namespace alloy::otelcol
