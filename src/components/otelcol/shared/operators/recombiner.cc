#include "components/otelcol/shared/operators/recombiner.h"

namespace alloy::otelcol::operators {

Recombiner::Groups::iterator Recombiner::pass_on(Groups::iterator found, Batch& batch) {
  const std::unique_ptr<Group> group = std::move(found->second);
  const auto next = groups_.erase(found);
  Entry entry = keep_entry(group->entry, batch.scratch);
  // It can be set: it was read from there.
  (void)settings_.field.set(
      entry, AnyValue::text(batch.scratch.keep(std::string_view(group->text))), batch.scratch);
  for (DeliveryPointer& delivery : group->deliveries)
    if (delivery != batch.delivery) batch.released.push_back(std::move(delivery));
  pass_(entry, batch);
  return next;
}

void Recombiner::add(Entry& entry, bool is_match, Batch& batch) {
  const AnyValue* text = settings_.field.get(entry, batch.scratch);
  if (text == nullptr || !text->is(AnyKind::text)) return pass_(entry, batch);
  const AnyValue* source = settings_.source.get(entry, batch.scratch);
  std::string key = source == nullptr ? std::string() : source->to_text();
  const AnyValue* stream = settings_.stream ? settings_.stream->get(entry, batch.scratch) : nullptr;
  if (stream != nullptr && stream->is(AnyKind::text)) (key += '\0') += stream->as_text();
  auto found = groups_.find(key);
  if (is_match && settings_.matches_first && found != groups_.end()) {
    pass_on(found, batch);
    found = groups_.end();
  }
  if (found == groups_.end()) {
    if (groups_.size() >= settings_.sources_max) flush(SteadyTime::max(), batch);
    found = groups_.emplace(key, std::make_unique<Group>()).first;
    found->second->begun_at = clock_.steady();
  }
  Group& group = *found->second;
  if (group.count == 0 || settings_.keeps_newest) group.entry = keep_entry(entry, group.scratch);
  ++group.count;
  if (!group.text.empty()) group.text += settings_.between;
  group.text += text->as_text();
  group.has_match |= is_match;
  if (batch.delivery && (group.deliveries.empty() || group.deliveries.back() != batch.delivery))
    group.deliveries.push_back(batch.delivery);
  const bool is_complete = is_match && !settings_.matches_first;
  const bool is_too_large =
      settings_.bytes_max > 0 && static_cast<int64_t>(group.text.size()) > settings_.bytes_max;
  const bool is_too_long =
      (settings_.entries_max > 0 && group.count >= settings_.entries_max) ||
      (!group.has_match && settings_.unmatched_max > 0 && group.count >= settings_.unmatched_max);
  if (is_complete || is_too_large || is_too_long) pass_on(found, batch);
}

void Recombiner::flush(SteadyTime begun_before, Batch& batch) {
  for (auto group = groups_.begin(); group != groups_.end();)
    group = group->second->begun_at <= begun_before ? pass_on(group, batch) : std::next(group);
}

}  // namespace alloy::otelcol::operators
