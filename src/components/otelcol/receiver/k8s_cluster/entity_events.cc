#include "components/otelcol/receiver/k8s_cluster/entity_events.h"

#include <algorithm>
#include <set>

namespace alloy::otelcol::k8s_cluster {
namespace {

using otlp::AnyValue;

class EventWriter {
 public:
  EventWriter(WallTime now, Duration interval)
      : now_(now), interval_(interval), scope_(builder_.add_scope(builder_.add_resource())) {
    put(builder_.scratch(), scope_.scope.edit().attributes, "otel.entity.event_as_log",
        AnyValue::boolean(true));
  }

  void add_deletion(const Entity& entity) { begin_event("entity_delete", entity); }

  void add_state(const Entity& entity) {
    Scratch& scratch = builder_.scratch();
    otlp::Attributes& event = begin_event("entity_state", entity);
    if (interval_ > 0s)
      put(scratch, event, "otel.entity.interval", AnyValue::integer(interval_ / 1ms));
    const AnyValue described = AnyValue::map(scratch);
    for (const auto& [name, value] : entity.attributes) add_text(described.as_map(), name, value);
    put(scratch, event, "otel.entity.attributes", described);
  }

  // Objects may have a megabyte of labels each, so their number doesn't bound a batch.
  bool is_full() { return builder_.scratch().bytes() > (4 << 20); }
  otlp::Part build() const { return builder_.build(); }

 private:
  using Builder = TelemetryBuilder<otlp::LogRecord>;

  void add_text(otlp::Attributes& attributes, std::string_view name, std::string_view text) {
    Scratch& scratch = builder_.scratch();
    attributes.push_back(scratch, {scratch.keep(name), AnyValue::text(scratch.keep(text))});
  }

  otlp::Attributes& begin_event(std::string_view type, const Entity& entity) {
    otlp::LogRecord& record = builder_.add(scope_);
    record.time_unix_nano = static_cast<uint64_t>(now_.time_since_epoch().count());
    const AnyValue id = AnyValue::map(builder_.scratch());
    add_text(id.as_map(), entity.id_name, entity.id);
    put(builder_.scratch(), record.attributes, "otel.entity.id", id);
    add_text(record.attributes, "otel.entity.event.type", type);
    add_text(record.attributes, "otel.entity.type", entity.type);
    return record.attributes;
  }

  const WallTime now_;
  const Duration interval_;
  Builder builder_;
  Builder::ScopeItems& scope_;
};

}  // namespace

void EntityEvents::note(const Kind& kind, ObservedPointer before, ObservedPointer after) {
  if (!kind.is_entity) return;
  Key key(&kind, (after != nullptr ? after : before)->key());
  const auto change =
      waiting_.try_emplace(std::move(key), Change{std::move(before), nullptr}).first;
  change->second.after = std::move(after);
  // An object that was created and deleted between two reports needs no event.
  if (change->second.before == nullptr && change->second.after == nullptr) waiting_.erase(change);
}

void EntityEvents::repeat_all() {
  for (const auto& [kind, object] : cluster_.snapshot()) note(*kind, object, object);
}

otlp::Part EntityEvents::take(size_t objects_max, WallTime now) {
  EventWriter writer(now, interval_);
  for (size_t taken = 0; taken < objects_max && !waiting_.empty() && !writer.is_full(); ++taken) {
    const auto next = waiting_.upper_bound(last_taken_);
    auto change = waiting_.extract(next == waiting_.end() ? waiting_.begin() : next);
    last_taken_ = std::move(change.key());
    const Kind& kind = *last_taken_.first;
    const auto& [before, after] = change.mapped();
    const auto present = after != nullptr ? after->entities(kind, cluster_) : std::vector<Entity>();
    if (before != nullptr && before != after) {
      std::set<std::string_view> present_ids;
      for (const Entity& entity : present) present_ids.insert(entity.id);
      for (const Entity& former : before->entities(kind, cluster_)) {
        if (!present_ids.contains(former.id)) writer.add_deletion(former);
      }
    }
    for (const Entity& entity : present) writer.add_state(entity);
  }
  return writer.build();
}

}  // namespace alloy::otelcol::k8s_cluster
