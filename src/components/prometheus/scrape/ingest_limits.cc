// Checks the labels of a series, the number of lines, and the memory.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/scrape/ingest.h"

namespace alloy::prometheus::scrape {

namespace {

// The memory budget is checked each time that this many new series have come. A series counts once
// more per KiB that it takes, since rules can make its labels long.
constexpr uint32_t checked_every = 256;

// A receiver keeps about this much for each series whose metadata it is told.
constexpr size_t kept_metadata_bytes = 24;

bool is_legacy_metric_name(std::string_view name) {
  const auto is_part = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == ':';
  };
  return !name.empty() && !(name.front() >= '0' && name.front() <= '9') &&
         std::ranges::all_of(name, is_part);
}

bool is_valid(const Label& label, LabelNameRules names) {
  const bool is_name = label.name == metric_name_label;
  if (!is_utf8(label.value)) return false;
  if (names == LabelNameRules::utf8) return !label.name.empty() && is_utf8(label.name);
  return is_name ? is_legacy_metric_name(label.value) : is_legacy_label_name(label.name);
}

std::string_view shortened(std::string_view text) { return text.substr(0, 50); }

}  // namespace

// Surplus lines are limited, since they take memory but compress to almost nothing.
Result<> Ingest::count_surplus_line(IngestCounts& counts) {
  constexpr size_t surplus_lines_max = 4'000'000;
  if (++counts.surplus_lines <= surplus_lines_max) return {};
  return fail(fmt::format("more than {} lines are metadata or repeat a series", surplus_lines_max));
}

// Sorts the labels. Several with the same name are an error, unless one of them is empty; then all
// of them are removed.
Result<> Ingest::settle_repeated_names(std::vector<Label>& labels) {
  std::ranges::sort(labels, {}, &Label::name);
  size_t kept = 0;
  for (size_t i = 0, end = 0; i < labels.size(); i = end) {
    bool has_empty = labels[i].value.empty();
    for (end = i + 1; end < labels.size() && labels[end].name == labels[i].name; ++end)
      has_empty = has_empty || labels[end].value.empty();
    if (end - i == 1) {
      labels[kept++] = labels[i];
    } else if (!has_empty) {
      return fail(
          fmt::format("label name {} is not unique: invalid sample", quote(labels[i].name)));
    }
  }
  labels.resize(kept);
  return {};
}

Result<> Ingest::check_labels(std::span<const Label> labels, IngestCounts& counts) const {
  std::string_view metric;
  for (const Label& label : labels) {
    if (label.name == metric_name_label) metric = label.value;
  }
  if (metric.empty()) return fail("missing metric name (__name__ label)");
  for (const Label& label : labels) {
    if (is_valid(label, settings_.names)) continue;
    return fail("invalid metric name or label names: " + describe(labels));
  }
  if (settings_.label_limit > 0 && labels.size() > settings_.label_limit) {
    counts.label_limit_exceeded = true;
    return fail(fmt::format("label_limit exceeded (metric: {}, number of labels: {}, limit: {})",
                            shortened(metric), labels.size(), settings_.label_limit));
  }
  for (const Label& label : labels) {
    if (const size_t limit = settings_.label_name_length_limit;
        limit > 0 && label.name.size() > limit) {
      counts.label_limit_exceeded = true;
      return fail(fmt::format(
          "label_name_length_limit exceeded (metric: {}, label name: {}, length: {}, limit: {})",
          shortened(metric), shortened(label.name), label.name.size(), limit));
    }
    if (const size_t limit = settings_.label_value_length_limit;
        limit > 0 && label.value.size() > limit) {
      counts.label_limit_exceeded = true;
      return fail(
          fmt::format("label_value_length_limit exceeded (metric: {}, label name: {}, "
                      "value: {}, length: {}, limit: {})",
                      shortened(metric), shortened(label.name), quote(shortened(label.value)),
                      label.value.size(), limit));
    }
  }
  return {};
}

bool Ingest::lacks_memory(const IngestScratch& scratch) {
  if (memory_ == nullptr || ++unchecked_ < checked_every) return false;
  unchecked_ = 0;
  // Metadata is only allocated after the whole response is read, here and in the receivers.
  const size_t told = std::max(scratch.described.size(), scratch.metadata.capacity());
  const size_t bytes_to_come =
      (told - scratch.metadata.capacity()) * sizeof(SeriesMetadata) +
      std::min(scratch.described.size(), scratch.added.size()) * kept_metadata_bytes;
  return memory_->is_at_least(MemoryLevel::over) || memory_->room() < bytes_to_come;
}

}  // namespace alloy::prometheus::scrape
