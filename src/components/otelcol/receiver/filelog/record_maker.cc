#include "components/otelcol/receiver/filelog/record_maker.h"

#include <algorithm>

#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_filelog {
namespace {

using operators::Batch;
using operators::Entry;
using otlp::AnyValue;

constexpr Duration flush_interval_max = 1s;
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

// A container's runtime cuts long lines also within a character. Its beginning is kept in `cut` for
// the next part of that stream.
void move_cut_character(std::string& line, const operators::Chain& chain,
                        std::array<std::string, 2>& cut) {
  const size_t stream = line.find(' ') + 1;
  const size_t begin = stream + std::string_view("stdout P ").size();
  if (line.size() <= begin) return;
  std::string& kept = cut[line.compare(stream, 6, "stderr") == 0 ? 1 : 0];
  const auto top_bits = [&](size_t at) { return static_cast<unsigned char>(line[at]) & 0xC0; };
  if (top_bits(begin) == 0x80) line.insert(begin, kept);
  kept.clear();
  size_t last = line.size() - 1;
  while (last + 3 > line.size() && top_bits(last) == 0x80) --last;
  if (top_bits(last) != 0xC0 || is_utf8(line.substr(last)) || !chain.is_cut_line(line)) return;
  kept = line.substr(last);
  line.resize(last);
}

}  // namespace

RecordMaker::RecordMaker(const Options& options, std::shared_ptr<Forwarder> forwarder)
    : options_(options),
      store_(options.services.get<SeriesStore>()),
      forwarder_(std::move(forwarder)) {}

Result<> RecordMaker::update(const Arguments& arguments) {
  const operators::OperatorContext around{options_.clock, options_.logger,
                                          options_.services.find<MemoryBudget>()};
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
  RulesPointer former;
  Sources sources;
  {
    const std::unique_lock no_one_else(making_);
    const std::lock_guard lock(mutex_);
    if (rules_ != nullptr) rules->chain->take_over(*rules_->chain);
    former = std::exchange(rules_, std::move(rules));
    const std::lock_guard sources_lock(sources_mutex_);
    sources.swap(sources_);
  }
  if (former == nullptr || !former->has_memory) return {};
  // What waits was begun with the former rules, and ends with them.
  Batch batch;
  finish_waiting(former, sources, SteadyTime::max(), batch);
  (void)pass_on(batch, true);  // Refused records wait.
  return {};
}

Duration RecordMaker::flush_interval() const {
  const RulesPointer rules = this->rules();
  Duration interval = rules->chain->flush_interval().value_or(flush_interval_max);
  if (rules->pattern && rules->arguments.force_flush_period > 0s)
    interval = std::min(interval, rules->arguments.force_flush_period / 2);
  return std::clamp<Duration>(interval, 10ms, flush_interval_max);
}

std::shared_ptr<RecordMaker::Source> RecordMaker::source_of(const Series& labels,
                                                            const Rules& rules) {
  const std::string_view path = store_.label(labels, "filename");
  {
    const std::lock_guard lock(sources_mutex_);
    if (const auto known = sources_.find(path); known != sources_.end()) {
      known->second->used_at = options_.clock.steady();
      return known->second;
    }
  }
  auto source = std::make_shared<Source>();
  source->path = path;
  source->used_at = options_.clock.steady();
  source->facts = rules.inspector->inspect(source->path);
  const std::lock_guard lock(sources_mutex_);
  return sources_.emplace(path, std::move(source)).first->second;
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

void RecordMaker::add_record(std::string_view text, Source& source, const Rules& rules,
                             Batch& batch, std::vector<Entry>& entries) const {
  const Arguments& arguments = rules.arguments;
  if (arguments.encoding == "nop") {
    return add_entry(AnyValue::bytes(batch.scratch.keep(text)), source, rules, batch, entries);
  }
  std::string valid;
  if (!operators::is_raw_encoding(arguments.encoding) && !is_utf8(text)) {
    valid = text;
    move_cut_character(valid, *rules.chain, source.cut_characters);
    valid = valid_utf8(valid);
    text = valid;
  }
  if (!arguments.preserve_leading_whitespaces)
    text.remove_prefix(std::min(text.find_first_not_of(record_blanks), text.size()));
  if (!arguments.preserve_trailing_whitespaces && !rules.chain->is_cut_line(text))
    text = text.substr(0, text.find_last_not_of(record_blanks) + 1);
  if (text.empty()) ++source.records;  // Blank lines count, but are no records.
  const auto bytes_max = static_cast<size_t>(std::max<int64_t>(arguments.max_log_size.bytes, 1));
  while (!text.empty()) {
    const std::string_view piece = operators::piece_of(text, bytes_max);
    text.remove_prefix(piece.size());
    add_entry(AnyValue::text(batch.scratch.keep(piece)), source, rules, batch, entries);
  }
}

void RecordMaker::add_entry(AnyValue body, Source& source, const Rules& rules, Batch& batch,
                            std::vector<Entry>& entries) const {
  Entry& entry = entries.emplace_back();
  entry.body = body;
  entry.observed_ns = static_cast<uint64_t>(options_.clock.wall().time_since_epoch().count());
  for (const auto& [key, value] : source.facts->attributes)
    entry.attributes.push_back(batch.scratch, {key, AnyValue::text(value)});
  for (const Entry& header : source.facts->of_header.entries)
    for (const otlp::KeyValue& each : header.attributes)
      put(batch.scratch, entry.attributes, each.key, each.value);
  ++source.records;
  if (rules.arguments.include_file_record_number) {
    put(batch.scratch, entry.attributes, "log.file.record_number",
        AnyValue::integer(static_cast<int64_t>(source.records)));
  }
  add_attributes(rules, entry, batch.scratch);
}

void RecordMaker::add_line(std::string_view line, Source& source, const Rules& rules, Batch& batch,
                           std::vector<Entry>& entries) {
  bool is_header = rules.inspector->is_header(line);
  if (is_header && !source.is_in_header) add_joined(source, rules, batch, entries);
  if (is_header && !source.is_in_header && source.records > 0) {
    // A header after records is that of the next file under this path. Other lines that look like
    // one are records.
    auto facts = rules.inspector->inspect(source.path);
    is_header = facts->first_line == trim(line);
    if (is_header) {
      source.facts = std::move(facts);
      batch.kept.push_back(source.facts);
      source.records = 0;
    }
  }
  source.is_in_header = is_header;
  if (is_header) return;
  if (!rules.pattern) {
    const size_t before = entries.size();
    add_record(line, source, rules, batch, entries);
    for (Entry& entry : std::span(entries).subspan(before)) entry.origin.line = line;
    return;
  }
  (source.text += line) += '\n';
  source.parts.emplace_back(line.size() + 1, batch.delivery);
  source.unsearched += line.size() + 1;
  source.grown_at = options_.clock.steady();
  // Each search begins at the start of the text. If it waits until the text has doubled, the work
  // doesn't grow with the square of a record's lines.
  const bool is_full = source.text.size() > static_cast<size_t>(rules.arguments.max_log_size.bytes);
  if (is_full || source.unsearched >= source.text.size() / 2)
    add_joined(source, rules, batch, entries);
}

void RecordMaker::add_joined(Source& source, const Rules& rules, Batch& batch,
                             std::vector<Entry>& entries) {
  if (std::exchange(source.unsearched, 0) == 0) return;
  const auto release = [&](size_t bytes) {
    while (bytes > 0 && !source.parts.empty()) {
      auto& [size, delivery] = source.parts.front();
      if (delivery && delivery != batch.delivery &&
          (batch.released.empty() || batch.released.back() != delivery))
        batch.released.push_back(delivery);
      const size_t taken = std::min(size, bytes);
      size -= taken;
      bytes -= taken;
      if (size == 0) source.parts.pop_front();
    }
  };
  std::string_view rest = source.text;
  while (const auto record = rules.pattern->take(rest))
    add_record(*record, source, rules, batch, entries);
  if (rest.size() > static_cast<size_t>(rules.arguments.max_log_size.bytes)) {
    add_record(rest, source, rules, batch, entries);
    rest = {};
  }
  const size_t taken = source.text.size() - rest.size();
  release(taken);
  source.text.erase(0, taken);
}

Result<> RecordMaker::receive(const LogBatch& lines) {
  if (rules()->has_memory) TRY(pass_on_refused());
  Batch batch;
  batch.delivery = lines.delivery;
  std::vector<Entry> entries;
  entries.reserve(lines.entries.size());
  std::shared_lock making(making_);
  const RulesPointer rules = this->rules();
  const Series* labels = nullptr;
  std::shared_ptr<Source> source;
  {
    std::unique_lock lock(sources_mutex_, std::defer_lock);
    for (const LogEntry& line : lines.entries) {
      if (line.labels != labels) {
        if (source) add_joined(*source, *rules, batch, entries);
        if (lock.owns_lock()) lock.unlock();
        source = source_of(*line.labels, *rules);
        labels = line.labels;
        batch.kept.push_back(source->facts);
        if (rules->has_memory) lock.lock();
      }
      add_line(line.line, *source, *rules, batch, entries);
    }
    if (source) add_joined(*source, *rules, batch, entries);
  }
  rules->chain->process(entries, batch);
  making.unlock();
  return pass_on(batch, rules->has_memory);
}

// Components that keep nothing can get the same lines again. Otherwise, the records wait here.
Result<> RecordMaker::pass_on(Batch& batch, bool has_memory) {
  if (batch.dropped > 0) forwarder_->count_dropped_records("unreadable", batch.dropped);
  if (batch.entries.empty()) return {};
  Refused made{.part = operators::encode(batch), .delivery = batch.delivery};
  if (!batch.released.empty()) {
    if (batch.delivery) batch.released.push_back(batch.delivery);
    made.delivery = Delivery::join(std::move(batch.released));
  }
  const auto taken = offer(made);
  if (taken || !has_memory) return taken;
  const std::lock_guard lock(sources_mutex_);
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
  const std::lock_guard lock(sources_mutex_);
  while (!refused_.empty()) {
    TRY(offer(refused_.front()));
    refused_.pop_front();
  }
  return {};
}

void RecordMaker::finish_waiting(const RulesPointer& rules, const Sources& sources, SteadyTime now,
                                 Batch& batch) {
  std::vector<Entry> entries;
  batch.kept.push_back(rules);
  if (rules->pattern) {
    const std::lock_guard lock(sources_mutex_);
    const Duration timeout = rules->arguments.force_flush_period;
    for (const auto& [path, source] : sources) {
      if (source->text.empty()) continue;
      const bool is_due =
          now == SteadyTime::max() || (timeout > 0s && now - source->grown_at >= timeout);
      if (!is_due && source_state(source->parts.back().second) != SourceState::ended) continue;
      batch.kept.push_back(source->facts);
      add_record(source->text, *source, *rules, batch, entries);
      for (auto& [size, delivery] : source->parts)
        if (delivery) batch.released.push_back(std::move(delivery));
      source->parts.clear();
      source->text.clear();
    }
  }
  rules->chain->process(entries, batch);
  rules->chain->flush(now, batch);
}

void RecordMaker::flush(SteadyTime now) {
  if (!pass_on_refused()) return;
  Batch batch;
  {
    const std::shared_lock making(making_);
    const RulesPointer rules = this->rules();
    if (rules == nullptr || !rules->has_memory) return;
    finish_waiting(rules, sources_, now, batch);
  }
  (void)pass_on(batch, true);  // Refused records wait.
}

void RecordMaker::forget_others(const std::vector<std::string>& followed) {
  constexpr Duration look_interval = 1min;
  constexpr Duration idle_max = 10min;  // The rest of a removed file may still be read.
  const std::lock_guard lock(sources_mutex_);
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
