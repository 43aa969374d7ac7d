#include "components/otelcol/shared/processing/batch_parts.h"

#include <array>

#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

// Each attempt may use up a whole budget.
constexpr size_t halved_parts_max = 16;

// Only the edge in front of the component that refuses may halve. Behind an earlier one, other
// components may have taken the whole.
constexpr std::string_view decided_mark = "; it was not passed on";

bool is_too_large(const Result<>& taken) {
  return !taken && otlp::RequestBudget::is_refusal(taken.error()) &&
         !taken.error().message().contains(decided_mark);
}

// The halves of the part n have the numbers 2n and 2n + 1. The batch has the delivery of the whole.
Result<> receive_halves(Receiver<otlp::Batch>& next, const otlp::Batch& batch, size_t number) {
  Result<> both;
  number *= 2;
  for (const otlp::Part& half : otlp::split(batch.signal, batch.encoded, (batch.items + 1) / 2)) {
    const auto with = [&](DeliveryPointer delivery) {
      return otlp::Batch{batch.signal,        half.encoded, half.items,
                         std::move(delivery), batch.client, batch.is_stored};
    };
    Result<> taken = pass_part(batch.delivery, {&next, number}, [&](DeliveryPointer own) {
      return next.receive(with(std::move(own)));
    });
    if (is_too_large(taken) && half.items > 1 && number < halved_parts_max)
      taken = receive_halves(next, with(batch.delivery), number);
    if (!taken && taken.error().kind() != ErrorKind::invalid) return taken;
    if (!taken) both = std::move(taken);
    ++number;
  }
  return both;
}

}  // namespace

Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>(DeliveryPointer)>& send) {
  if (whole == nullptr) return send(nullptr);
  static constexpr std::array<char, 256> marks = {};  // Their addresses stand for the numbers.
  const void* const mark = name.number < marks.size() ? &marks[name.number] : nullptr;
  if (mark != nullptr && whole->is_taken_by(name.receiver, mark)) return {};
  auto part = Delivery::create([whole](const Delivery::Settlement& settlement) {
    if (settlement.outcome == Delivery::Outcome::failed) whole->fail(settlement.refusal);
  });
  if (whole->is_stored()) part->mark_stored();
  if (whole->is_shared()) part->mark_shared();
  part->set_admit(whole->admit());
  TRY(send(std::move(part)));
  if (mark != nullptr) whole->mark_taken_by(name.receiver, {std::shared_ptr<void>(), mark});
  return {};
}

Result<> halve_if_too_large(Result<> taken, Receiver<otlp::Batch>& next, const otlp::Batch& batch) {
  if (is_too_large(taken) && batch.items > 1 && (!batch.delivery || batch.delivery->is_stored()))
    taken = receive_halves(next, batch, 1);
  if (!is_too_large(taken)) return taken;
  return fail(taken.error().message() + std::string(decided_mark), ErrorKind::invalid);
}

}  // namespace alloy::otelcol
