#include "components/otelcol/processor/transform/flattened_logs.h"

#include <map>
#include <utility>
#include <vector>

#include "base/protobuf.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/processing/offer.h"
#include "signals/otlp/batch_cost.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::transform {
namespace {

using otlp::LogRecord;

constexpr size_t piece_bytes = 256 << 10;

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

// Joins the edited records by their resources and scopes. Each record may have got a resource of
// its own, so all is kept in its encoding, which is several times smaller than the decoded form.
class JoinedLogs {
 public:
  // The budget depends on the original request's size, so that flattened copies don't raise it.
  explicit JoinedLogs(size_t request_bytes) : budget_(request_bytes) { prefer_halves(budget_); }

  Result<> add(const ottl::Context& record) {
    otlp::Digest key = otlp::Digest()
                           .add(record.resource->read().attributes)
                           .add(record.resource_schema_url.read());
    const auto [resource, is_new] = resources_.try_emplace(key, order_.size());
    if (is_new) order_.push_back({begin(*record.resource, record.resource_schema_url.read())});
    const otlp::Scope& scope = record.scope->read();
    key.add(scope.name)
        .add(scope.version)
        .add(scope.attributes)
        .add(record.scope_schema_url.read());
    std::vector<Group>& scopes = order_[resource->second].scopes;
    const auto [place, is_new_scope] = scopes_.try_emplace(key, scopes.size());
    if (is_new_scope) scopes.push_back(begin(*record.scope, record.scope_schema_url.read()));
    append(scopes[place->second].fields, members_field, *record.log);
    if (bytes_ > Offer::bytes_without_turn()) Offer::wait_for_turn();
    return budget_.check();
  }

  std::string finish() && {
    std::string all;
    all.reserve(bytes_);
    for (Resource& each : order_) {
      Resource resource = std::move(each);  // Freed at the end of this iteration.
      for (Group& scope : resource.scopes)
        std::move(scope).append_to(resource.group.fields, members_field);
      std::move(resource.group).append_to(all, head_field);
    }
    return all;
  }

 private:
  // ResourceLogs and ScopeLogs number their fields alike.
  static constexpr uint32_t head_field = 1;
  static constexpr uint32_t members_field = 2;
  static constexpr uint32_t schema_field = 3;
  static constexpr size_t framing_bytes_max = 6;  // The most bytes for a tag and a length.

  struct Group {
    std::string fields;
    std::string schema_url;

    void append_to(std::string& out, uint32_t field) && {
      if (!schema_url.empty()) protobuf::append_bytes_field(fields, schema_field, schema_url);
      protobuf::append_bytes_field(out, field, fields);
    }
  };
  struct Resource {
    Group group;
    std::vector<Group> scopes = {};
  };

  Group begin(const auto& head, std::string_view schema_url) {
    Group group{.fields = {}, .schema_url = std::string(schema_url)};
    append(group.fields, head_field, head);
    count(schema_url.size() + 2 * framing_bytes_max);
    return group;
  }
  void append(std::string& fields, uint32_t field, const auto& message) {
    encoded_.clear();
    message.append_to(encoded_, budget_.bytes_left());
    protobuf::append_bytes_field(fields, field, encoded_);
    count(encoded_.size() + framing_bytes_max);
  }
  void count(size_t bytes) {
    bytes_ += bytes;
    budget_.add_written(bytes);
  }

  otlp::RequestBudget budget_;
  size_t bytes_ = 0;
  std::string encoded_;
  std::vector<Resource> order_;
  std::map<otlp::Digest, size_t> resources_;  // Each resource's index in `order_`.
  std::map<otlp::Digest, size_t> scopes_;     // Each scope's index in its resource.
};

}  // namespace

Result<std::string> edit_flattened(const otlp::Batch& logs, Clock& clock,
                                   const std::function<Result<>(EditedBatch&)>& edit) {
  otlp::RequestBudget budget(logs.encoded.size());
  budget.add_bytes(otlp::repeated_bytes(logs) / otlp::copied_bytes_per_byte);
  TRY(budget.check());
  JoinedLogs joined(logs.encoded.size());
  const auto edit_piece = [&](std::string_view encoded) -> Result<> {
    otlp::Batch batch = logs;
    batch.encoded = encoded;
    batch.items = otlp::count_items(batch.signal, encoded);
    EditedBatch copies(batch, clock);
    TRY(edit(copies));
    return copies.visit(ottl::Level::log, [&](ottl::Context& record) -> Result<ottl::Verdict> {
      TRY(joined.add(record));
      return ottl::Verdict::keep;
    });
  };
  EditedBatch records(logs, clock);
  Scratch scratch;
  std::string piece;
  Result<> added;
  TRY(records.visit(ottl::Level::log, [&](ottl::Context& record) -> Result<ottl::Verdict> {
    // Errors are kept in `added`, since visit() would report any error as one of invalid data.
    if (!added) return ottl::Verdict::keep;
    scratch.reset();
    append_flattened(record, scratch, piece);
    if (piece.size() >= piece_bytes) added = edit_piece(std::exchange(piece, {}));
    return ottl::Verdict::keep;
  }));
  TRY(added);
  TRY(edit_piece(piece));
  return std::move(joined).finish();
}

}  // namespace alloy::otelcol::transform
