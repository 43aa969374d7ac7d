#include "components/otelcol/shared/processing/edited_batch.h"

#include <utility>

namespace alloy::otelcol {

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
      room_(take_room()),
      telemetry_(batch.signal, batch.encoded, room_->scratch) {}

EditedBatch::~EditedBatch() {
  if (changed_.memory.use_count() == 1) room_->encoded = std::move(*changed_.memory);
  // Large batches are rare, and their memory is worth more than the time.
  constexpr size_t batch_bytes_max = 1 << 20;
  constexpr size_t idle_max = 4;  // Batches within batches: several processors in a row.
  if (batch_.encoded.size() > batch_bytes_max || idle_rooms().size() >= idle_max ||
      room_->encoded.capacity() > 2 * batch_bytes_max) {
    return;
  }
  room_->scratch.reset();
  room_->encoded.clear();
  idle_rooms().push_back(std::move(room_));
}

Result<> EditedBatch::visit(ottl::Level level, const ottl::Telemetry::Visit& visit,
                            ottl::Hollow hollow, const otlp::UsedFields* used) {
  ottl::Context context{.scratch = scratch(), .clock = clock_, .client = batch_.client.get()};
  return telemetry_.visit(level, context, visit, hollow, used);
}

const otlp::Batch& EditedBatch::result() {
  if (!telemetry_.is_changed()) return batch_;
  // An exporter may go on using it after the call, which saves a copy.
  const auto memory = std::make_shared<std::string>(std::move(room_->encoded));
  std::string& encoded = *memory;
  encoded.clear();
  encoded.reserve(batch_.encoded.size() + batch_.encoded.size() / 8);
  telemetry_.append_to(encoded);
  changed_ = batch_;
  changed_.encoded = encoded;
  changed_.memory = memory;
  changed_.items = otlp::count_items(batch_.signal, encoded);
  return changed_;
}

}  // namespace alloy::otelcol
