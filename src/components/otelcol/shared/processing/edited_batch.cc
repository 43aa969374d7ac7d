#include "components/otelcol/shared/processing/edited_batch.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_share.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/processing/data_error.h"
#include "components/otelcol/shared/processing/offer.h"

namespace alloy::otelcol {
namespace {

// Buffers of larger batches aren't reused: they are rare, and the memory matters more than time.
constexpr size_t reused_batch_bytes_max = 1 << 20;

size_t saturated_less(size_t bytes, size_t less) { return bytes - std::min(bytes, less); }

// Returns the offered spare batch if it shares these bytes: a processor may work on a copy that
// differs only in its acknowledgement.
otlp::Batch* spare_with_bytes_of(const otlp::Batch& batch) {
  otlp::Batch* const spare = Offer::terms().spare;
  return spare != nullptr && spare->encoded.data() == batch.encoded.data() ? spare : nullptr;
}

}  // namespace

void prefer_halves(otlp::RequestBudget& budget) {
  const Offer::Terms terms = Offer::terms();
  if (!terms.may_be_halved) return;
  budget.add_written(otlp::RequestBudget::memory_base() / 2);
  // Each processor in a chain gets a budget for a batch that earlier ones have grown, so the
  // budgets multiply. A batch that grows much is therefore halved until its result is small.
  constexpr size_t small_bytes_min = 4 << 20;
  const uint64_t limit = otlp::RequestBudget::memory_limit();
  const auto bytes_max = std::max<size_t>({small_bytes_min, limit / 16, terms.batch_bytes * 5 / 4});
  if (limit > 0 && budget.bytes_left() > bytes_max)
    budget.add_written(budget.bytes_left() - bytes_max);
}

void free_if_spare(const otlp::Batch& batch) {
  otlp::Batch* const spare = spare_with_bytes_of(batch);
  if (spare == nullptr || spare->encoded.size() <= reused_batch_bytes_max) return;
  spare->encoded = {};
  std::string().swap(*spare->memory);
}

std::vector<std::unique_ptr<EditedBatch::Room>>& EditedBatch::idle_rooms() {
  thread_local std::vector<std::unique_ptr<Room>> rooms;
  return rooms;
}

std::unique_ptr<EditedBatch::Room> EditedBatch::take_room() {
  auto& idle = idle_rooms();
  if (idle.empty()) return std::make_unique<Room>();
  std::unique_ptr<Room> room = std::move(idle.back());
  idle.pop_back();
  return room;
}

EditedBatch::EditedBatch(const otlp::Batch& batch, Clock& clock)
    : batch_(batch),
      clock_(clock),
      budget_(batch.encoded.size()),
      room_(take_room()),
      reused_scratch_bytes_(room_->scratch.bytes()),
      telemetry_(batch.signal, batch.encoded, room_->scratch) {}

EditedBatch::~EditedBatch() {
  if (changed_.use_count() == 1) room_->encoded = std::move(*changed_);
  constexpr size_t idle_max = 4;  // Chained processors each use a buffer at the same time.
  if (batch_.encoded.size() > reused_batch_bytes_max || idle_rooms().size() >= idle_max ||
      room_->encoded.capacity() > 2 * reused_batch_bytes_max) {
    return;
  }
  room_->scratch.reset();
  room_->encoded.clear();
  idle_rooms().push_back(std::move(room_));
}

Result<> EditedBatch::rewrite(ottl::Level level, const ottl::Telemetry::Visit& visit,
                              const otlp::UsedFields* used) {
  // Freeing scratch memory copies the batch, so it must free at least the batch's size.
  constexpr size_t freed_bytes_min = 8 << 20;
  ottl::Progress progress{.scratch_bytes = freeable_bytes_,
                          .scratch_bytes_max = std::max(freed_bytes_min, batch_.encoded.size())};
  while (true) {
    TRY(walk(level, visit, ottl::Hollow::keep, used, &progress));
    freeable_bytes_ = std::exchange(progress.scratch_bytes, 0);
    if (!progress.has_more) return {};
    if (!try_to_free_scratch()) progress.scratch_bytes_max = SIZE_MAX;
  }
}

// Records that share a long text grow when they are encoded, and then freeing gains nothing.
bool EditedBatch::try_to_free_scratch() {
  if (telemetry_.is_changed()) {
    const size_t bytes_before = rewritten_ ? rewritten_->size() : batch_.encoded.size();
    const size_t bytes_max = std::min(bytes_before + freeable_bytes_ / 2, budget_.bytes_left() / 2);
    const auto encoded = std::make_shared<std::string>();
    encode_in_turn(telemetry_, *encoded, bytes_max);
    if (encoded->size() > bytes_max) return false;
    rewritten_ = encoded;
  }
  scratch().reset();
  telemetry_ = {batch_.signal, rewritten_ ? *rewritten_ : batch_.encoded, scratch()};
  freed_bytes_ += freeable_bytes_;
  return true;
}

Result<> EditedBatch::walk(ottl::Level level, const ottl::Telemetry::Visit& visit,
                           ottl::Hollow hollow, const otlp::UsedFields* used,
                           ottl::Progress* progress) {
  ottl::Context context{.scratch = scratch(), .clock = clock_, .client = batch_.client.get()};
  const size_t base = otlp::RequestBudget::memory_base();
  // A rewrite has no other effects, so it costs little to give it up early and work on halves.
  // Other visits may have changed a component's state, and mustn't fail for their size alone.
  const bool is_rewrite = progress != nullptr;
  const size_t size = batch_.encoded.size();
  const size_t scratch_max =
      is_rewrite ? (Offer::terms().may_be_halved ? base / 2 : 2 * base) +
                       otlp::RequestBudget::memory_for_size(size, Offer::working_growth_max)
                 : Offer::working_bytes_max(size);
  constexpr size_t freed_per_held = 8;
  const auto taken = [this] { return scratch().bytes() + freed_bytes_ / freed_per_held; };
  const auto within_budget = [&](ottl::Context& item) -> Result<ottl::Verdict> {
    if (taken() > scratch_max) budget_.add_written(taken());
    if (budget_.is_exceeded()) TRY(budget_.check());
    return visit(item);
  };
  // The budget is only checked between items, and the work on a single item can also explode.
  const size_t held = scratch().bytes();
  const size_t bytes_max =
      saturated_less(scratch_max, held) + bytes_of_share({.parts = 8, .bytes_max = scratch_max});
  const auto visited = under_ceiling(bytes_max, [&] {
    const MemoryCeiling::Threshold turn(
        saturated_less(Offer::bytes_without_turn(), saturated_less(held, reused_scratch_bytes_)),
        Offer::wait_for_turn);
    return telemetry_.visit(level, context, std::cref(within_budget), hollow, used, progress);
  });
  constexpr auto why = "the request is too large to process: the work on it takes more than ";
  if (!visited || taken() > scratch_max) {
    return std::unexpected(
        Error::too_large(why + std::to_string(scratch_max >> 20) + " MiB of memory"));
  }
  TRY(budget_.check());
  if (*visited || visited->error().is_too_large()) return *visited;
  return data_error(batch_, visited->error().message());
}

// Large buffers are freed early, since this object lives while the next processors use memory too.
void EditedBatch::free_if_large() {
  const bool has_grown = changed_ && changed_->size() > 2 * reused_batch_bytes_max;
  if (batch_.encoded.size() <= reused_batch_bytes_max && !has_grown) return;
  room_ = std::make_unique<Room>();
  telemetry_ = {batch_.signal, {}, scratch()};
  rewritten_.reset();
}

Result<otlp::Batch> EditedBatch::result() && {
  if (!telemetry_.is_changed() && !rewritten_) {
    free_if_large();
    return batch_;
  }
  // The buffer is shared, so that an exporter can keep it after the call without a copy.
  changed_ = std::make_shared<std::string>(std::move(room_->encoded));
  std::string& encoded = *changed_;
  encoded.clear();
  encoded.reserve(batch_.encoded.size() + batch_.encoded.size() / 8);
  prefer_halves(budget_);
  encode_in_turn(telemetry_, encoded, budget_.bytes_left());
  budget_.add_written(encoded.size());
  TRY(budget_.check());
  free_if_large();
  otlp::Batch changed = batch_;
  changed.encoded = encoded;
  changed.memory = changed_;
  changed.items = otlp::count_items(batch_.signal, encoded);
  return changed;
}

Result<size_t> EditedBatch::pass_to(const Next& next) && {
  TRY(otlp::Batch made, std::move(*this).result());
  if (changed_) free_if_spare(batch_);
  TRY(changed_ ? next(made, &made) : next(batch_, spare_with_bytes_of(batch_)));
  return made.items;
}

}  // namespace alloy::otelcol
