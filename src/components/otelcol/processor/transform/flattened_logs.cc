#include "components/otelcol/processor/transform/flattened_logs.h"

#include <utility>

#include "components/otelcol/shared/processing/regroup.h"
#include "signals/otlp/batch_cost.h"

namespace alloy::otelcol::transform {
namespace {

using otlp::LogRecord;

constexpr size_t piece_bytes = 256 << 10;
// Copies only take time, so this many of their bytes count as one in the request's budget.
constexpr size_t copied_bytes_per_byte = 4;

void append_flattened(const ottl::Context& record, Scratch& scratch, std::string& out) {
  const auto scope = otlp::Lazy<otlp::ScopeItems<LogRecord>>::create(scratch);
  scope.edit().scope = *record.scope;
  scope.edit().schema_url = record.scope_schema_url.read();
  scope.edit().items.push_back(scratch, *record.log);
  const auto resource = otlp::Lazy<otlp::ResourceItems<LogRecord>>::create(scratch);
  resource.edit().resource = *record.resource;
  resource.edit().schema_url = record.resource_schema_url.read();
  resource.edit().scopes.push_back(scratch, scope);
  const auto root = otlp::Lazy<otlp::Telemetry<LogRecord>>::create(scratch);
  root.edit().resources.push_back(scratch, resource);
  root.append_to(out);
}

// Gathers the edited pieces of one request.
class FlattenedLogs {
 public:
  FlattenedLogs(const otlp::Batch& logs, Clock& clock) : logs_(logs), clock_(clock) {}

  Result<> add(std::string_view piece, const std::function<Result<>(EditedBatch&)>& edit) {
    const otlp::Batch batch = batch_of(piece);
    EditedBatch records(batch, clock_);
    TRY(edit(records));
    TRY(const std::string edited, joined(records));
    encoded_ += edited;
    // Joining only after a doubling keeps the work linear.
    return encoded_.size() > 2 * joined_bytes_ + piece_bytes ? join() : Result<>();
  }

  Result<std::string> finish() {
    TRY(join());
    return std::move(encoded_);
  }

 private:
  otlp::Batch batch_of(std::string_view encoded) const {
    otlp::Batch batch = logs_;
    batch.memory = nullptr;
    batch.encoded = encoded;
    batch.items = otlp::count_items(batch.signal, encoded);
    return batch;
  }

  Result<> join() {
    const std::string all = std::move(encoded_);
    const otlp::Batch batch = batch_of(all);
    EditedBatch records(batch, clock_);
    TRY(encoded_, joined(records));
    joined_bytes_ = encoded_.size();
    return {};
  }

  // The budget is that of the request, because the copies must not enlarge it.
  Result<std::string> joined(EditedBatch& records) const {
    otlp::RequestBudget budget(logs_.encoded.size());
    Regrouped<LogRecord> groups(records.scratch(), budget, Schemas::apart);
    const size_t scratch_max = budget.bytes_left();
    TRY(records.visit(ottl::Level::log, [&](ottl::Context& record) -> Result<ottl::Verdict> {
      if (record.scratch.bytes() > scratch_max) budget.add_written(record.scratch.bytes());
      if (!budget.is_exceeded())
        groups.scope_for(record).edit().items.push_back(record.scratch, *record.log);
      return ottl::Verdict::keep;
    }));
    return groups.encoded();
  }

  const otlp::Batch& logs_;
  Clock& clock_;
  std::string encoded_;
  size_t joined_bytes_ = 0;
};

}  // namespace

Result<std::string> edit_flattened(const otlp::Batch& logs, Clock& clock,
                                   const std::function<Result<>(EditedBatch&)>& edit) {
  otlp::RequestBudget budget(logs.encoded.size());
  budget.add_bytes(otlp::repeated_bytes(logs) / copied_bytes_per_byte);
  TRY(budget.check());
  FlattenedLogs result(logs, clock);
  EditedBatch records(logs, clock);
  Scratch scratch;
  std::string piece;
  Result<> added;
  TRY(records.visit(ottl::Level::log, [&](ottl::Context& record) -> Result<ottl::Verdict> {
    // visit() would turn the error of a piece into one about the data, whatever its kind.
    if (!added) return ottl::Verdict::keep;
    scratch.reset();
    append_flattened(record, scratch, piece);
    if (piece.size() >= piece_bytes) added = result.add(std::exchange(piece, {}), edit);
    return ottl::Verdict::keep;
  }));
  TRY(added);
  TRY(result.add(piece, edit));
  return result.finish();
}

}  // namespace alloy::otelcol::transform
