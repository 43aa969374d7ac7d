#include "components/otelcol/shared/processing/batch_parts.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "signals/otlp/batch_cost.h"
#include "signals/otlp/pieces.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

// Each attempt may use up a whole budget. So a batch is halved down to sixteenths, and then only
// often enough to find one or two items that are too large among thousands.
constexpr size_t halved_parts_max = 16;
constexpr int further_halvings_max = 16;

// Only the component directly before the refusing one may halve a batch. Further upstream, other
// outputs may already have taken the whole batch.
bool is_too_large(const Result<>& taken) {
  return !taken && taken.error().is_too_large() && !taken.error().refused_items();
}

struct Halving {
  size_t parts_max = halved_parts_max;
  int further_left = further_halvings_max;
  size_t refused_items = 0;
};

bool is_of_client(const otlp::Batch& batch) {
  return batch.delivery && !batch.delivery->is_stored();
}

// A client's batch is only split as far as a small memory limit has lowered its budget. So a small
// limit refuses no more than the usual one, and a client can't get more work done through
// splitting.
Halving halving_for(const otlp::Batch& batch) {
  if (!is_of_client(batch)) return {};
  using otlp::RequestBudget;
  const size_t size = std::max<size_t>(batch.encoded.size(), 1);
  const auto parts_for = [](size_t usual, size_t allowed) { return (usual - 1) / allowed + 1; };
  const size_t for_base = parts_for(RequestBudget::bytes_base, RequestBudget::memory_base());
  const size_t for_size =
      parts_for(size * Offer::working_growth_max,
                RequestBudget::memory_for_size(size, Offer::working_growth_max));
  return {.parts_max = std::bit_ceil(std::max(for_base, for_size)), .further_left = 0};
}

// The halves of the part n have the numbers 2n and 2n + 1.
Result<> receive_halves(Receiver<otlp::Batch>& next, const otlp::Batch& batch, size_t number,
                        Halving& halving, RestOfBatch& rest) {
  Result<> both;
  number *= 2;
  const auto receive_half = [&](const otlp::Part& half) {
    const otlp::Batch part{batch.signal,   half.encoded, half.items,
                           batch.delivery, batch.client, batch.is_stored};
    const bool may_halve = half.items > 1 && 2 * number < PartName::numbers_max &&
                           (number < halving.parts_max || halving.further_left > 0);
    Result<> taken = pass_part(batch.delivery, {&next, number}, [&] {
      const Offer offer(
          {.batch_bytes = half.encoded.size(), .is_half = true, .may_be_halved = may_halve});
      const Result<> fits = otlp::check_escapes(part);
      return fits ? next.receive(part) : fits;
    });
    if (may_halve && is_too_large(taken)) {
      if (number >= halving.parts_max) --halving.further_left;
      taken = receive_halves(next, part, number, halving, rest);
    } else if (!taken) {
      halving.refused_items += taken.error().refused_items().value_or(half.items);
    }
    if (taken) rest.admit();
    if (!taken) both = std::move(taken);
    ++number;
    return both || both.error().kind() == ErrorKind::invalid;
  };
  const size_t items = (batch.items + 1) / 2;
  otlp::for_each_piece(batch.signal, batch.encoded, {items, items}, receive_half);
  return both;
}

}  // namespace

Offer::Terms terms_of_whole(const otlp::Batch& batch) {
  return {.batch_bytes = batch.encoded.size(),
          .may_be_halved =
              batch.items > 1 && !batch.encoded.empty() && halving_for(batch).parts_max > 1};
}

Result<> halve_if_too_large(Result<> taken, Receiver<otlp::Batch>& next, const otlp::Batch& batch) {
  if (!is_too_large(taken)) return taken;
  const bool may_halve = terms_of_whole(batch).may_be_halved;
  Halving halving = halving_for(batch);
  if (!may_halve) halving.refused_items = batch.items;
  RestOfBatch rest(is_of_client(batch) ? batch.delivery.get() : nullptr);
  if (may_halve) taken = receive_halves(next, batch, 1, halving, rest);
  if (taken || taken.error().kind() != ErrorKind::invalid) return taken;
  // The message's count of refused items is that of one half, so it is replaced by the total.
  constexpr std::string_view before_number = "; items that were not passed on: ";
  const std::string_view why = taken.error().message();
  std::string message = fmt::format("{}{}{}", why.substr(0, why.find(before_number)), before_number,
                                    halving.refused_items);
  return std::unexpected(
      std::move(taken).error().with_refused_items(halving.refused_items, std::move(message)));
}

}  // namespace alloy::otelcol
