#include "components/otelcol/shared/operators/recombiner.h"

#include "components/otelcol/shared/operators/operator_failures.h"

namespace alloy::otelcol::operators {

Recombiner::Recombiner(const Operator& owner, RecombineSettings settings,
                       const OperatorContext& around, Pass pass)
    : owner_(owner),
      failures_(around.failures),
      settings_(std::move(settings)),
      clock_(around.clock),
      pass_(std::move(pass)),
      joiner_({.quiet_max = settings_.timeout,
               .age_max = settings_.timeout,
               .bytes_max = settings_.bytes_max > 0 ? static_cast<size_t>(settings_.bytes_max)
                                                    : joined_bytes_max,
               .has_marked_ends = settings_.has_marked_ends},
              around.memory) {}

void Recombiner::pass_on(Joiner::Group& group, Batch& batch) {
  JoinedText joined = joiner_.take(group);
  Entry entry = keep_entry(group.head.entry, batch.scratch);
  // Setting the field can't fail, because the text was read from that field.
  (void)settings_.field.set(
      entry, AnyValue::text(batch.scratch.keep(std::string_view(joined.text))), batch.scratch);
  group.head = {};
  entry.origin = {.parts = joined.deliveries};
  pass_(entry, batch);
  release_holds(std::move(joined.deliveries), batch.delivery, batch.released);
}

void Recombiner::note_split() const {
  if (failures_ != nullptr) failures_->note_split(owner_.id());
}

void Recombiner::add(Entry& entry, bool is_match, Batch& batch) {
  const bool is_complete = is_match && !settings_.matches_first;
  if (is_complete && joiner_.size() == 0) return pass_(entry, batch);
  const AnyValue* text = settings_.field.get(entry, batch.scratch);
  if (text == nullptr || !text->is(AnyKind::text)) return pass_(entry, batch);
  const AnyValue* source = settings_.source.get(entry, batch.scratch);
  std::string key = source == nullptr ? std::string() : source->to_text();
  // A Collector pools the records without a source, which mixes the lines of different files.
  if (key.empty())
    key.append(1, '\0').append(reinterpret_cast<char*>(&entry.file), sizeof entry.file);
  const AnyValue* stream = settings_.stream ? settings_.stream->get(entry, batch.scratch) : nullptr;
  if (stream != nullptr && stream->is(AnyKind::text)) (key += '\0') += stream->as_text();
  Joiner::Group* group = joiner_.find(key);
  if (group == nullptr) {
    if (is_complete) return pass_(entry, batch);
    if (joiner_.size() >= settings_.sources_max)
      joiner_.flush({SteadyTime::max()}, [&](Joiner::Group& each) { release(each, batch); });
    group = &joiner_.open(key);
  } else if (is_match && settings_.matches_first) {
    pass_on(*group, batch);
  }
  Head& head = group->head;
  if (group->parts() == 0 || settings_.keeps_newest) {
    head.scratch = std::make_unique<Scratch>(1024);
    head.entry = keep_entry(entry, *head.scratch);
    joiner_.weigh_head(*group, head.scratch->bytes());
  }
  head.has_match |= is_match;
  const bool has_room = joiner_.append(*group,
                                       {.text = text->as_text(),
                                        .separator = settings_.between,
                                        .delivery = batch.delivery,
                                        .origin = entry.origin},
                                       clock_.steady());
  const size_t count = group->parts();
  const bool is_too_long =
      !has_room || (settings_.entries_max > 0 && count >= settings_.entries_max);
  const bool is_unmatched =
      !head.has_match && settings_.unmatched_max > 0 && count >= settings_.unmatched_max;
  if (!is_complete && !is_too_long && !is_unmatched) return;
  if (!is_complete && is_too_long) note_split();
  pass_on(*group, batch);
  joiner_.close(key);
}

void Recombiner::release(Joiner::Group& group, Batch& batch) {
  if (joiner_.is_full(group)) note_split();
  pass_on(group, batch);
}

void Recombiner::flush(SteadyTime now, Batch& batch) {
  joiner_.flush({now}, [&](Joiner::Group& group) {
    if (batch.may_flush_more()) release(group, batch);
  });
}

}  // namespace alloy::otelcol::operators
