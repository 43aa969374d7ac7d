#include "components/otelcol/receiver/filelog/record_maker.h"

#include <algorithm>

#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/receiver/filelog/cut_character.h"
#include "components/otelcol/shared/operators/batch_encoding.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "schema/encode.h"

namespace alloy::otelcol::receiver_filelog {
namespace {

using operators::Batch;
using operators::Entry;
using otlp::AnyValue;

constexpr Duration flush_interval_max = 1s;
constexpr size_t header_text_max = 64 << 10;
constexpr std::string_view record_blanks = " \t\r\n";

Result<std::vector<std::pair<std::string, operators::Interpolation>>> compile_all(
    const std::map<std::string, std::string>& texts) {
  std::vector<std::pair<std::string, operators::Interpolation>> compiled;
  for (const auto& [key, text] : texts) {
    TRY(auto value, operators::Interpolation::compile(text));
    compiled.emplace_back(key, std::move(value));
  }
  return compiled;
}

}  // namespace

RecordMaker::RecordMaker(const Options& options, std::shared_ptr<Forwarder> forwarder)
    : LineRules(options.services),
      options_(options),
      store_(options.services.get<SeriesStore>()),
      forwarder_(std::move(forwarder)),
      ended_early_(options.metrics.counter(
          "otelcol_fileconsumer_early_records_total",
          "Records that were passed on before their end was known, for lack of memory.")) {}

Result<> RecordMaker::update(const Arguments& arguments) {
  // Records that wait for their end stay open if only the search for files changes.
  Arguments given = arguments;
  given.include = given.exclude = {};
  given.exclude_older_than = given.poll_interval = {};
  given.ordering_criteria.reset();
  if (given_ && equal(given, *given_)) return {};
  const operators::OperatorContext around{
      options_.clock, options_.logger, options_.services.find<MemoryBudget>(),
      &failures_,     nullptr,         options_.services.find<outgoing::StoredData>()};
  auto rules = std::make_shared<Rules>();
  rules->arguments = arguments;
  rules->arguments.output = {};
  TRY(rules->inspector, FileInspector::create(arguments, around));
  TRY(rules->chain, operators::Chain::create(arguments.operators, around));
  if (arguments.multiline) {
    TRY(rules->pattern, operators::RecordPattern::create(*arguments.multiline));
  }
  TRY(rules->attributes, compile_all(arguments.attributes));
  TRY(rules->resource, compile_all(arguments.resource));
  rules->has_memory = rules->pattern || rules->chain->flush_interval();
  rules->has_offsets = arguments.has_offsets();
  std::vector<Arguments> single_operators;
  for (const auto& each : arguments.operators) single_operators.emplace_back().operators = {each};
  announce_rules(outgoing::digests_of(single_operators), arguments.output.logs);
  given_ = std::move(given);
  RulesPointer former;
  Sources sources;
  {
    const WriteLock no_one_else(making_);
    const MutexLock lock(mutex_);
    if (rules_ != nullptr) rules->chain->take_over(*rules_->chain);
    former = std::exchange(rules_, std::move(rules));
    const MutexLock sources_lock(sources_mutex_);
    sources.swap(sources_);
  }
  if (former == nullptr || !former->has_memory) return {};
  // Unfinished records are completed with the former rules, under which they were begun.
  deferred_.run([&] {
    for (bool has_more = true; has_more;) {
      Batch batch;
      finish_waiting(former, &sources, SteadyTime::max(), batch);
      (void)pass_on(batch, true);  // Refused records are kept for a retry.
      has_more = batch.has_more;
    }
  });
  return {};
}

Duration RecordMaker::flush_interval() const {
  const RulesPointer rules = this->rules();
  Duration interval = rules->chain->flush_interval().value_or(flush_interval_max);
  if (rules->pattern && rules->arguments.force_flush_period > 0s)
    interval = std::min(interval, rules->arguments.force_flush_period / 2);
  return std::clamp<Duration>(interval, 10ms, flush_interval_max);
}

std::shared_ptr<RecordMaker::Source> RecordMaker::source_of(const Series& labels) {
  const std::string path(store_.label(labels, "filename"));
  const MutexLock lock(sources_mutex_);
  std::shared_ptr<Source>& source = sources_[path];
  if (source == nullptr) source = std::make_shared<Source>(Source{.path = path});
  source->used_at = options_.clock.steady();
  return source;
}

void RecordMaker::go_to(const FilePlace& place, Source& source, const Rules& rules, Batch& batch,
                        std::vector<Entry>& entries) {
  File& file = source.files[place.file];
  const bool looks_back = needs_earlier_lines(rules.arguments);
  if (looks_back && (source.file != &file || file.now.offset != place.begin))
    end_record(source, rules, batch, entries);
  source.file = &file;
  std::erase_if(source.files, [](const auto& each) { return each.first.expired(); });
}

// The file's header and record count are recomputed from the file, so nothing has to be stored. No
// lock is needed: if there is anything to count, go_to() has left no record waiting.
Result<> RecordMaker::count_earlier(const FilePlace& place, const Source& source,
                                    const Rules& rules) {
  File& file = *source.file;
  if (file.now.offset > place.begin)
    file.now = file.before.offset <= place.begin ? file.before : Progress();
  if (file.now.offset < place.begin) {
    Source earlier{.path = source.path,
                   .file = &file,
                   .only_counts = true,
                   .text = std::exchange(file.now.uncounted, {})};
    std::vector<Entry> entries;
    Batch unused;
    file.now.offset = place.read_earlier(file.now.offset, [&](std::string_view line) {
      add_line(line, earlier, rules, unused, entries);
      return rules.arguments.include_file_record_number || file.now.facts == nullptr;
    });
    add_joined(earlier, rules, unused, entries);
    if (file.now.offset < place.begin) {
      file.now.uncounted = std::move(earlier.text);
      return fail("earlier records are still being counted", ErrorKind::full);
    }
    end_record(earlier, rules, unused, entries);
  }
  return {};
}

void RecordMaker::add_attributes(const Rules& rules, Entry& entry, Scratch& scratch) const {
  const auto add = [&](const auto& texts, otlp::Attributes& into) {
    for (const auto& [key, text] : texts) {
      const auto value = text.render(entry, scratch);
      if (value) put(scratch, into, key, AnyValue::text(*value));
    }
  };
  add(rules.attributes, entry.attributes);
  add(rules.resource, entry.resource);
}

void RecordMaker::add_record(std::string_view text, int64_t offset, Source& source,
                             const Rules& rules, Batch& batch, std::vector<Entry>& entries) const {
  if (std::exchange(source.is_truncated, false)) return;
  const Arguments& arguments = rules.arguments;
  std::string valid;
  // A plain line outlives the batch and may be huge, so only joined or repaired texts are copied.
  const auto keep = [&](std::string_view body) {
    const bool is_line = !rules.pattern && valid.empty();
    return is_line || source.only_counts ? body : batch.scratch.keep(body);
  };
  if (arguments.encoding == "nop") {
    return add_entry(AnyValue::bytes(keep(text)), offset, source, rules, batch, entries);
  }
  if (!operators::is_raw_encoding(arguments.encoding) && !is_utf8(text)) {
    valid = text;
    move_cut_character(valid, *rules.chain, source.cut_characters);
    valid = valid_utf8(valid);
    text = valid;
  }
  const char* const begin = text.data();
  const int64_t begin_in_file = offset;
  if (!arguments.preserve_leading_whitespaces)
    text.remove_prefix(std::min(text.find_first_not_of(record_blanks), text.size()));
  if (!arguments.preserve_trailing_whitespaces && !rules.chain->is_cut_line(text))
    text = text.substr(0, text.find_last_not_of(record_blanks) + 1);
  if (text.empty()) ++source.file->now.records;  // Blank lines count, but are no records.
  const auto bytes_max = static_cast<size_t>(std::max<int64_t>(arguments.max_log_size.bytes, 1));
  while (!text.empty()) {
    const std::string_view piece = operators::piece_of(text, bytes_max);
    text.remove_prefix(piece.size());
    add_entry(AnyValue::text(keep(piece)), offset, source, rules, batch, entries);
    offset = begin_in_file + (text.data() - begin);
    if (arguments.max_log_size_behavior == LongRecords::truncate) break;
  }
}

void RecordMaker::add_entry(AnyValue body, int64_t offset, Source& source, const Rules& rules,
                            Batch& batch, std::vector<Entry>& entries) const {
  Progress& file = source.file->now;
  ++file.records;
  if (source.only_counts) return;
  if (batch.kept.empty() || batch.kept.back() != file.facts) batch.kept.push_back(file.facts);
  Entry& entry = entries.emplace_back();
  entry.body = body;
  entry.file = source.path_hash;
  entry.observed_ns = static_cast<uint64_t>(options_.clock.wall().time_since_epoch().count());
  for (const auto& [key, value] : file.facts->attributes)
    entry.attributes.push_back(batch.scratch, {key, AnyValue::text(value)});
  for (const Entry& header : file.facts->of_header.entries)
    for (const otlp::KeyValue& each : header.attributes)
      put(batch.scratch, entry.attributes, each.key, each.value);
  if (rules.arguments.include_file_record_number) {
    put(batch.scratch, entry.attributes, "log.file.record_number",
        AnyValue::integer(static_cast<int64_t>(file.records)));
  }
  if (rules.has_offsets) {
    // A record that began before a rotation would have a negative offset, so it gets 0.
    put(batch.scratch, entry.attributes, "log.file.record_offset",
        AnyValue::integer(std::max<int64_t>(offset, 0)));
  }
  add_attributes(rules, entry, batch.scratch);
}

void RecordMaker::add_line(std::string_view line, Source& source, const Rules& rules, Batch& batch,
                           std::vector<Entry>& entries) {
  const int64_t offset = std::exchange(source.line_end, source.line_end + std::ssize(line) + 1);
  const bool has_return = line.ends_with('\r') && rules.arguments.encoding != "nop";
  if (has_return) line.remove_suffix(1);
  if (Progress& file = source.file->now; file.facts == nullptr) {
    if (rules.inspector->is_header(line)) {
      if (file.header.size() + line.size() < header_text_max) (file.header += line) += '\n';
      return;
    }
    file.facts = rules.inspector->inspect(source.path, std::exchange(file.header, {}));
  }
  if (!rules.pattern) {
    const size_t before = entries.size();
    add_record(line, offset, source, rules, batch, entries);
    for (Entry& entry : std::span(entries).subspan(before)) entry.origin.line = line;
    return;
  }
  (source.text += line) += '\n';
  if (has_return) source.had_return.resize(source.text.size() - 1);
  if (has_return) source.had_return.push_back(true);
  source.parts.push_back({line.size() + 1, batch.delivery, line});
  source.unsearched += line.size() + 1;
  source.grown_at = options_.clock.steady();
  // Each search begins at the start of the text. If it waits until the text has doubled, the work
  // doesn't grow with the square of a record's lines.
  const bool is_full = source.text.size() > static_cast<size_t>(rules.arguments.max_log_size.bytes);
  if (is_full || source.unsearched >= source.text.size() / 2)
    add_joined(source, rules, batch, entries);
}

void RecordMaker::add_lines(const LogBatch& lines, const FilePlace& place, Source& source,
                            const Rules& rules, Batch& batch, std::vector<Entry>& entries) {
  source.file->before = source.file->now;
  source.file->now.offset = place.end;
  // The first line may begin in the previous file, so the others' offsets count from the end.
  const auto others = lines.entries.subspan(1);
  source.line_end = place.begin;
  add_line(lines.entries.front().line, source, rules, batch, entries);
  if (rules.has_offsets && !others.empty()) {
    source.line_end = place.end;
    for (const LogEntry& line : others) source.line_end -= std::ssize(line.line) + 1;
  }
  for (const LogEntry& line : others) add_line(line.line, source, rules, batch, entries);
  add_joined(source, rules, batch, entries);
  std::vector<DeliveryPointer> holds;
  std::deque<Part>& parts = source.parts;
  size_t kept = 0;
  for (Part& part : parts) {
    if (part.line.data() != nullptr) {
      hold_line(lines.delivery, {.line = std::exchange(part.line, {})}, holds);
      part.delivery = holds.back();
    }
    // Adjacent parts are merged, as one per line would take far more memory than short lines.
    if (kept > 0 && parts[kept - 1].delivery == part.delivery)
      parts[kept - 1].bytes += part.bytes;
    else
      std::swap(parts[kept++], part);
  }
  parts.resize(kept);
}

Result<> RecordMaker::receive(const LogBatch& lines) {
  Result<> result;
  deferred_.run([&] { result = take(lines); });
  return result;
}

Result<> RecordMaker::take(const LogBatch& lines) {
  if (lines.entries.empty()) return {};
  const FilePlace* const place = place_of(lines.delivery);
  ASSERT(place != nullptr);
  if (rules()->has_memory) TRY(pass_on_refused());
  Batch batch;
  batch.delivery = lines.delivery;
  std::vector<Entry> entries;
  entries.reserve(lines.entries.size());
  ReadLock making(making_);
  const RulesPointer rules = this->rules();
  const std::shared_ptr<Source> source = source_of(*lines.entries.front().labels);
  if (rules->has_memory) {
    const MutexLock lock(sources_mutex_);
    go_to(*place, *source, *rules, batch, entries);
  } else {
    go_to(*place, *source, *rules, batch, entries);
  }
  auto reached =
      needs_earlier_lines(rules->arguments) ? count_earlier(*place, *source, *rules) : Result<>();
  if (rules->has_memory) {
    const MutexLock lock(sources_mutex_);
    deferred_.note_held();
    if (reached) add_lines(lines, *place, *source, *rules, batch, entries);
    if (rules->pattern) {
      recount(*source);
      limit_held(*rules, batch, entries);
    }
  } else if (reached) {
    add_lines(lines, *place, *source, *rules, batch, entries);
  }
  rules->chain->process(entries, batch);
  making.unlock();
  TRY(pass_on(batch, rules->has_memory));
  return reached;
}

// If multiline or an operator keeps state, refused records wait here. Else their lines are reread.
Result<> RecordMaker::pass_on(Batch& batch, bool has_memory) {
  if (batch.dropped > 0) forwarder_->count_dropped_records("unreadable", batch.dropped);
  if (batch.too_large > 0) forwarder_->count_dropped_records("too_large", batch.too_large);
  if (batch.entries.empty()) return {};
  Refused made{.part = operators::encode(batch),
               .delivery = with_released(batch.delivery, std::exchange(batch.released, {}))};
  const auto taken = offer(made);
  if (taken || !has_memory) return taken;
  const MutexLock lock(sources_mutex_);
  refused_.push_back(std::move(made));
  return {};
}

// Records that are refused for good are dropped, or they would hold up their file for ever.
Result<> RecordMaker::offer(const Refused& records) {
  auto taken = forwarder_->pass({.signal = otlp::Signal::logs,
                                 .encoded = records.part.encoded,
                                 .items = records.part.items,
                                 .delivery = records.delivery,
                                 .client = nullptr},
                                "");
  if (taken || taken.error().kind() != ErrorKind::invalid) return taken;
  forwarder_->count_dropped_records("refused", records.part.items);
  options_.logger.error("Dropping records that the next component refuses for good",
                        {{"err", taken.error()}, {"records", records.part.items}});
  return {};
}

Result<> RecordMaker::pass_on_refused() {
  const MutexLock lock(sources_mutex_);
  while (!refused_.empty()) {
    TRY(offer(refused_.front()));
    refused_.pop_front();
  }
  return {};
}

void RecordMaker::finish_waiting(const RulesPointer& rules, const Sources* former, SteadyTime now,
                                 Batch& batch) {
  std::vector<Entry> entries;
  batch.kept.push_back(rules);
  if (rules->pattern) {
    const MutexLock lock(sources_mutex_);
    const Duration timeout = rules->arguments.force_flush_period;
    for (const auto& [path, source] : former != nullptr ? *former : sources_) {
      if (source->text.empty()) continue;
      const SourceState state = source_state(source->parts.back().delivery);
      constexpr Duration catch_up_max = 5min;  // The reader may hang, as on a dead mount.
      const bool is_due = timeout > 0s && now >= source->grown_at + timeout &&
                          state != SourceState::held_back &&
                          (now >= source->grown_at + timeout + catch_up_max ||
                           catch_up(source->parts.back().delivery, source->grown_at + timeout));
      if (!is_due && now != SteadyTime::max() && !has_stopped(state)) continue;
      if (!batch.may_flush_more()) break;
      std::vector<DeliveryPointer> holds;
      for (const Part& part : source->parts)
        if (part.delivery) holds.push_back(part.delivery);
      if (leave_to_next_run(holds, TextEnd::unknown)) source->text.clear();
      end_record(*source, *rules, batch, entries);
      recount(*source);
    }
    if (now != SteadyTime::max()) limit_held(*rules, batch, entries);
  }
  rules->chain->process(entries, batch);
  rules->chain->flush(now, batch);
}

void RecordMaker::flush(SteadyTime now) {
  const bool is_end = now == SteadyTime::max();
  for (bool has_more = true; std::exchange(has_more, false);) {
    if (!pass_on_refused() && !is_end) return;
    deferred_.run([&] {
      Batch batch;
      ReadLock making(making_);
      const RulesPointer rules = this->rules();
      if (rules != nullptr && rules->has_memory) finish_waiting(rules, nullptr, now, batch);
      making.unlock();
      (void)pass_on(batch, true);  // Refused records are kept for a retry.
      has_more = batch.has_more;
    });
  }
  if (!is_end) return;
  // A delivery that is only dropped would count as acknowledged.
  const MutexLock lock(sources_mutex_);
  for (const Refused& records : std::exchange(refused_, {}))
    if (records.delivery) records.delivery->fail();
}

void RecordMaker::forget_others(const std::vector<std::string>& followed) {
  constexpr Duration look_interval = 1min;
  constexpr Duration idle_max = 10min;  // The rest of a removed file may still be read.
  const MutexLock lock(sources_mutex_);
  const SteadyTime now = options_.clock.steady();
  if (now - looked_at_ < look_interval) return;
  looked_at_ = now;
  std::erase_if(sources_, [&](const auto& entry) {
    const auto& [path, source] = entry;
    return source->text.empty() && now - source->used_at > idle_max &&
           !std::ranges::binary_search(followed, path);
  });
}

}  // namespace alloy::otelcol::receiver_filelog
