#include "components/prometheus/exporter/static/text_families.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "base/formats/exposition_text.h"
#include "wire/exposition.h"
#include "wire/float_text.h"

namespace alloy::prometheus::exporter_static {

std::string_view TextFamily::bound_label() const {
  if (type == FamilyType::summary) return "quantile";
  if (type == FamilyType::histogram) return "le";
  return "";
}

// Returns the metric for the sample. In a summary or histogram, samples with the same labels share
// one.
TextFamily::Metric& TextFamily::metric_of(const TextSample& sample) {
  Metric* known = nullptr;
  if (has_points()) {
    auto sorted = sample.labels;
    std::ranges::sort(sorted);
    Metric*& slot = by_labels_[std::move(sorted)];
    if (slot == nullptr) slot = &metrics_.emplace_back();
    known = slot;
  } else {
    known = &metrics_.emplace_back();
  }
  if (known->labels.empty())
    for (const auto& [name, value] : sample.labels)
      known->labels += fmt::format("{}{}=\"{}\"", known->labels.empty() ? "" : ",", name, value);
  return *known;
}

void TextFamily::add(TextSample sample) {
  Metric& metric = metric_of(sample);
  if (sample.milliseconds) metric.milliseconds = sample.milliseconds;
  if (sample.part == Part::count) {
    metric.count = type == FamilyType::summary ? std::trunc(sample.value) : sample.value;
  } else if (sample.part == Part::sum) {
    metric.sum = sample.value;
  } else if (!has_points()) {
    metric.value = sample.value;
  } else if (sample.bound && !std::isnan(*sample.bound)) {
    metric.points.emplace_back(*sample.bound, sample.value);
  }
}

void TextFamily::write_line(std::string& out, const Metric& metric, std::string_view suffix,
                            double value, std::optional<double> bound) const {
  std::string labels = metric.labels;
  if (bound) exposition::add_label(labels, bound_label(), wire::format_float(*bound));
  exposition::append_series(out, fmt::format("{}{}", name_, suffix), labels);
  out += fmt::format(" {}", wire::format_float(value));
  if (metric.milliseconds) out += fmt::format(" {}", *metric.milliseconds);
  out += '\n';
}

void TextFamily::write_points(std::string& out, const Metric& metric) const {
  constexpr double infinity = std::numeric_limits<double>::infinity();
  const bool is_histogram = type == FamilyType::histogram;
  const std::string_view suffix = is_histogram ? "_bucket" : "";
  bool is_complete = !is_histogram;
  for (const auto& [bound, value] : metric.points) {
    write_line(out, metric, suffix, value, bound);
    is_complete = is_complete || bound == infinity;
  }
  if (!is_complete) write_line(out, metric, suffix, metric.count, infinity);
  write_line(out, metric, "_sum", metric.sum);
  write_line(out, metric, "_count", metric.count);
}

void TextFamily::write(std::string& out) const {
  if (metrics_.empty()) return;
  LabelBuilder keeper;
  exposition::FamilyHead head{name_, {}, {}};
  if (help) head.help = wire::unescape(*help, keeper);
  if (type && type != FamilyType::unknown) head.type = name_of(*type);
  exposition::append_head(out, head);
  for (const Metric& metric : metrics_) {
    if (has_points())
      write_points(out, metric);
    else
      write_line(out, metric, "", metric.value);
  }
}

std::pair<TextFamily&, Part> TextFamilies::find_or_add(std::string_view name) {
  if (const auto found = by_name_.find(name); found != by_name_.end())
    return {*found->second, Part::value};
  struct Suffix {
    std::string_view text;
    Part part;
  };
  for (const auto& [suffix, part] :
       {Suffix{"_count", Part::count}, Suffix{"_sum", Part::sum}, Suffix{"_bucket", Part::value}}) {
    if (!name.ends_with(suffix)) continue;
    const auto found = by_name_.find(name.substr(0, name.size() - suffix.size()));
    if (found == by_name_.end()) continue;
    const auto type = found->second->type;
    if (type == FamilyType::histogram || (type == FamilyType::summary && suffix != "_bucket"))
      return {*found->second, part};
  }
  TextFamily& added = families_.emplace_back(name);
  by_name_.emplace(name, &added);
  return {added, Part::value};
}

std::string TextFamilies::to_text() const {
  std::string out;
  for (const TextFamily& family : families_) family.write(out);
  return out;
}

}  // namespace alloy::prometheus::exporter_static
