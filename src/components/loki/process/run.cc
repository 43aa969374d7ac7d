// Copies lines that outlive the scratch memory of their batch.
#include "components/loki/process/run.h"

#include <algorithm>

namespace alloy::loki::process {
namespace {

constexpr size_t own_text_bytes_max = 1024;

std::vector<Label> copy_of(std::span<const Label> labels, auto keep) {
  std::vector<Label> copies;
  copies.reserve(labels.size());
  for (const Label& label : labels) copies.push_back({keep(label.name), keep(label.value)});
  return copies;
}

ExtractedValue copy_of(const ExtractedValue& value, auto keep) {
  return value.is_text() ? ExtractedValue::text(keep(value.raw_text())) : value;
}

}  // namespace

void Run::free_scratch() {
  const auto keep = [&](std::string_view text) { return finished_texts_.keep(text); };
  for (LogEntry& entry : std::span(out).subspan(std::exchange(lines_finished_, out.size()))) {
    entry.line = keep(entry.line);
    for (auto* labels : {&entry.structured_metadata, &entry.parsed})
      *labels = finished_texts_.keep<Label>(copy_of(*labels, keep));
  }
  long_texts_.clear();
  budget.charge_reading(scratch.bytes());  // Charge the time spent filling it.
  scratch.reset();
}

// Finds where an entry came from. A component in between may drop or change lines, but not reorder
// them. A line that isn't found, or is from no file, delays the whole batch's acknowledgement.
LineOrigin Run::earlier_origin(const LogEntry& entry, size_t& cursor) const {
  const auto is_it = [&](const LogEntry& out) {
    return out.line.data() == entry.line.data() && out.timestamp_ns == entry.timestamp_ns;
  };
  while (cursor < earlier->out.size() && !is_it(earlier->out[cursor])) ++cursor;
  const LineOrigin whole{.parts = {&delivery, 1}};
  if (cursor == earlier->out.size()) return whole;
  const size_t begin = cursor == 0 ? 0 : earlier->out_origins[cursor - 1].parts_end;
  const auto [line, end] = earlier->out_origins[cursor++];
  const auto parts = std::span(earlier->out_parts).subspan(begin, end - begin);
  if (!std::ranges::all_of(parts, [](const auto& part) { return log_of(part) != nullptr; }))
    return whole;
  return {.line = line, .parts = parts};
}

HeldLine::HeldLine(const Line& line, const DeliveryPointer& delivery, Run& run)
    : text_(line.text), memory_(512), timestamp_ns_(line.timestamp_ns), delivery_(delivery) {
  const auto keep = [&](std::string_view text) -> std::string_view {
    run.budget.charge(sizeof(text));
    if (text.size() <= own_text_bytes_max) return memory_.keep(text);
    auto& shared = run.long_texts_[{text.data(), text.size()}];
    if (shared == nullptr) {
      run.budget.charge(text.size());
      shared = std::make_shared<const std::string>(text);
    }
    return *long_texts_.emplace_back(shared);
  };
  suspects = run.suspects;
  labels_ = copy_of(line.labels.get(), keep);
  metadata_ = copy_of(line.metadata, keep);
  parsed_ = copy_of(line.parsed, keep);
  line.extracted.for_each([&](std::string_view name, const ExtractedValue& value) {
    extracted_.emplace_back(keep(name), copy_of(value, keep));
  });
  run.budget.charge(bytes());
}

void HeldLine::copy_to(Line& line, const NameTable& names, Run& run) const {
  for (const auto& text : long_texts_) run.long_texts_[{text->data(), text->size()}] = text;
  Scratch& scratch = run.scratch;
  const auto keep = [&](std::string_view text) {
    return text.size() <= own_text_bytes_max ? scratch.keep(text) : text;
  };
  line.labels.assign(copy_of(labels_, keep));
  line.timestamp_ns = timestamp_ns_;
  line.text = scratch.keep(text_);
  line.metadata = scratch.keep<Label>(copy_of(metadata_, keep));
  line.parsed = scratch.keep<Label>(copy_of(parsed_, keep));
  line.extracted.clear(names);
  for (const auto& [name, value] : extracted_) line.extracted.set(keep(name), copy_of(value, keep));
}

void HeldLine::restore(Line& line, const NameTable& names, Run& run) {
  // Beyond the budget, no copy is needed, since the next stage drops the line unread.
  if (!run.budget.is_exceeded()) copy_to(line, names, run);
  if (delivery_ != nullptr) run.released.push_back(std::move(delivery_));
}

}  // namespace alloy::loki::process
