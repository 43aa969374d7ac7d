#include "components/shared/exporter/metrics.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "base/formats/exposition_text.h"
#include "base/formats/float_text.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "services/http/served_page.h"

namespace alloy {
namespace {

constexpr size_t conflicts_kept_max = 10;

std::string_view name_of(MetricKind kind) {
  switch (kind) {
    case MetricKind::counter:
      return "counter";
    case MetricKind::gauge:
      return "gauge";
    case MetricKind::untyped:
      return "untyped";
    case MetricKind::histogram:
      return "histogram";
    case MetricKind::summary:
      return "summary";
  }
  return "untyped";
}

MetricKind kind_of(MetricType type) {
  switch (type) {
    case MetricType::counter:
      return MetricKind::counter;
    case MetricType::gauge:
      return MetricKind::gauge;
    case MetricType::histogram:
      return MetricKind::histogram;
    case MetricType::summary:
      return MetricKind::summary;
  }
  return MetricKind::untyped;
}

// Returns the labels with `last` appended, which is the label of a bucket or a quantile.
std::vector<LabelView> with_label(LabelViews labels, LabelView last) {
  std::vector<LabelView> all(labels.begin(), labels.end());
  all.push_back(last);
  return all;
}

}  // namespace

Metrics::Metrics() : Metrics(std::make_shared<PageMemory>(nullptr)) {}

size_t Metrics::place_of(size_t hash, std::string_view name) const {
  size_t place = hash & (places_.size() - 1);
  while (places_[place] != none) {
    const Family& there = families_[places_[place]];
    if (there.hash == hash && word(there.name) == name) break;
    place = (place + 1) & (places_.size() - 1);
  }
  return place;
}

Metrics::Part Metrics::add_word(std::string_view word) {
  const auto start = static_cast<uint32_t>(words_.size());
  words_ += word;
  return {start, static_cast<uint32_t>(word.size())};
}

uint32_t Metrics::family(MetricKind kind, std::string_view name, std::string_view help) {
  if (memory_->has_refused()) return none;
  if (families_.size() * 2 >= places_.size()) {
    places_.assign(std::max<size_t>(places_.size() * 2, 64), none);
    for (size_t i = 0; i < families_.size(); ++i)
      places_[place_of(families_[i].hash, word(families_[i].name))] = static_cast<uint32_t>(i);
  }
  const size_t hash = std::hash<std::string_view>()(name);
  uint32_t& place = places_[place_of(hash, name)];
  if (place == none) {
    if (!memory_->take(sizeof(Family) + name.size() + help.size())) return none;
    place = static_cast<uint32_t>(families_.size());
    families_.push_back(
        {.hash = hash, .name = add_word(name), .help = add_word(help), .kind = kind});
    return place;
  }
  const Family& known = families_[place];
  if (known.kind != kind) {
    conflict(fmt::format("collected metric {} should be a {}, but it is a {}", name,
                         name_of(known.kind), name_of(kind)));
    return none;
  }
  if (word(known.help) != help) {
    conflict(fmt::format("collected metric {} has help {} but should have {}", name, quote(help),
                         quote(word(known.help))));
    return none;
  }
  return place;
}

void Metrics::add_line(uint32_t family, Line line) {
  const auto place = static_cast<uint32_t>(lines_.size());
  lines_.push_back(line);
  Family& owner = families_[family];
  (owner.last_line == none ? owner.first_line : lines_[owner.last_line].next) = place;
  owner.last_line = place;
}

Metrics::Part Metrics::add_series(std::string_view sample, LabelViews labels) {
  const size_t start = series_.size();
  series_ += sample;
  if (!labels.empty()) {
    // The same series has to be the same text, in whatever order its labels were named. The bound
    // of a bucket and the rank of a quantile stay last.
    thread_local std::vector<size_t> order;
    const size_t count = labels.size();
    order.resize(count);
    std::iota(order.begin(), order.end(), 0);
    const std::string_view last = labels.back().first;
    const bool keeps_last = last == "le" || last == "quantile";
    std::sort(order.begin(), order.begin() + static_cast<ptrdiff_t>(count - (keeps_last ? 1 : 0)),
              [&](size_t a, size_t b) { return labels[a].first < labels[b].first; });
    for (size_t i = 0; i < count; ++i) {
      series_ += i == 0 ? '{' : ',';
      const auto& [name, value] = labels[order[i]];
      is_utf8(value) ? exposition::append_label(series_, name, value)
                     : exposition::append_label(series_, name, valid_utf8(value));
    }
    series_ += '}';
  }
  memory_->take(sizeof(Line) + series_.size() - start);
  return {.start = static_cast<uint32_t>(start),
          .size = static_cast<uint32_t>(series_.size() - start)};
}

void Metrics::add(MetricKind kind, std::string_view family_name, std::string_view help,
                  std::string_view sample, LabelViews labels, double value) {
  const uint32_t known = family(kind, family_name, help);
  if (known != none) add_line(known, {.series = add_series(sample, labels), .value = value});
}

bool Metrics::is_refused() const { return memory_->has_refused(); }

void Metrics::add_at(int64_t time, MetricKind kind, std::string_view name, std::string_view help,
                     LabelViews labels, double value) {
  const uint32_t known = family(kind, name, help);
  if (known != none)
    add_line(known, {.series = add_series(name, labels), .value = value, .time = time});
}

void Metrics::histogram(std::string_view name, std::string_view help, LabelViews labels,
                        const HistogramValues& values) {
  const std::string bucket = fmt::format("{}_bucket", name);
  for (const auto& [bound, below] : values.buckets) {
    const std::string text = format_float(bound);
    add(MetricKind::histogram, name, help, bucket, with_label(labels, {"le", text}),
        static_cast<double>(below));
  }
  const auto count = static_cast<double>(values.count);
  add(MetricKind::histogram, name, help, bucket, with_label(labels, {"le", "+Inf"}), count);
  add(MetricKind::histogram, name, help, fmt::format("{}_sum", name), labels, values.sum);
  add(MetricKind::histogram, name, help, fmt::format("{}_count", name), labels, count);
}

void Metrics::summary(std::string_view name, std::string_view help, LabelViews labels,
                      const std::map<double, double>& quantiles, double sum, uint64_t count) {
  for (const auto& [rank, value] : quantiles) {
    const std::string text = format_float(rank);
    add(MetricKind::summary, name, help, name, with_label(labels, {"quantile", text}), value);
  }
  add(MetricKind::summary, name, help, fmt::format("{}_sum", name), labels, sum);
  add(MetricKind::summary, name, help, fmt::format("{}_count", name), labels,
      static_cast<double>(count));
}

void Metrics::add(const MetricFamilies& families) {
  std::vector<LabelView> labels;
  for (const auto& [name, family] : families) {
    for (const MetricSample& sample : family.samples) {
      labels.assign(sample.labels.begin(), sample.labels.end());
      add(kind_of(family.type), name, family.help, sample.name, labels, sample.value);
    }
  }
}

void Metrics::add(const MetricView& metric) {
  std::vector<LabelView> labels(metric.constant.begin(), metric.constant.end());
  labels.insert(labels.end(), metric.own.begin(), metric.own.end());
  std::ranges::sort(labels);
  if (!metric.bound.empty()) labels.emplace_back("le", metric.bound);
  // Components may describe one metric differently. The first one counts, as on /metrics.
  uint32_t known = places_.empty()
                       ? none
                       : places_[place_of(std::hash<std::string_view>()(metric.name), metric.name)];
  if (known == none) known = family(kind_of(metric.type), metric.name, metric.help);
  if (memory_->has_refused()) return;
  add_line(known, {.series = add_series(fmt::format("{}{}", metric.name, metric.suffix), labels),
                   .value = metric.value});
}

void Metrics::add(const Metrics& other) {
  if (other.memory_->has_refused()) conflict(other.memory_->reason());
  if (!memory_->take(other.series_.size() + other.lines_.size() * sizeof(Line))) return;
  const auto start = static_cast<uint32_t>(series_.size());
  series_ += other.series_;
  add_text(other.text_);
  for (const Family& theirs : other.families_) {
    const uint32_t ours = family(theirs.kind, other.word(theirs.name), other.word(theirs.help));
    if (ours == none) continue;
    for (uint32_t i = theirs.first_line; i != none; i = other.lines_[i].next) {
      Line line = other.lines_[i];
      line.series.start += start;
      line.next = none;
      add_line(ours, line);
    }
  }
  for (const std::string& message : other.conflicts_) conflict(message);
}

void Metrics::add_text(std::string_view exposition) {
  if (memory_->take(exposition.size())) text_ += exposition;
}

void Metrics::conflict(std::string message) {
  ++conflict_count_;
  if (conflicts_.size() < conflicts_kept_max) conflicts_.push_back(std::move(message));
}

void Metrics::begin_family(const Family& family, std::string& out) {
  std::vector<uint32_t>& lines = unwritten_.lines;
  for (uint32_t i = family.first_line; i != none; i = lines_[i].next) lines.push_back(i);
  if (lines.empty()) return;
  exposition::FamilyHead head{word(family.name), {}, name_of(family.kind)};
  if (family.help.size > 0) head.help = word(family.help);
  exposition::append_head(out, head);
  std::ranges::sort(lines, [&](uint32_t a, uint32_t b) {
    const int order = series(lines_[a]).compare(series(lines_[b]));
    return order < 0 || (order == 0 && a < b);  // Of duplicate series, the first is kept.
  });
  std::string_view last;
  std::erase_if(lines, [&](uint32_t line) {
    const std::string_view text = series(lines_[line]);
    if (text != std::exchange(last, text)) return false;
    conflict(fmt::format(
        "collected metric {} was collected before with the same name and label values", text));
    return true;
  });
  // The buckets of a histogram stay in their order.
  if (family.kind >= MetricKind::histogram) std::ranges::sort(lines);
  std::ranges::reverse(lines);
}

std::string Metrics::next_piece(Cut cut) {
  constexpr size_t piece_bytes = 256 << 10;
  auto& [has_begun, families, lines, text_begin] = unwritten_;
  if (!std::exchange(has_begun, true)) {
    families.resize(families_.size());
    std::iota(families.begin(), families.end(), 0);
    std::ranges::sort(families, std::greater(),
                      [&](uint32_t i) { return word(families_[i].name); });
  }
  std::string out;
  // The estimate counts each family's name three times and 20 bytes per value.
  if (!families.empty())
    out.reserve(std::min(piece_bytes, series_.size() + 2 * words_.size() + 20 * lines_.size()));
  while (out.size() < piece_bytes || (cut == Cut::between_families && !lines.empty())) {
    if (!lines.empty()) {
      const Line& line = lines_[lines.back()];
      lines.pop_back();
      out += series(line);
      out += ' ';
      out += format_float(line.value);
      if (line.time != 0) fmt::format_to(std::back_inserter(out), " {}", line.time);
      out += '\n';
    } else if (!families.empty()) {
      begin_family(families_[families.back()], out);
      families.pop_back();
    } else {
      const std::string_view text = std::string_view(text_).substr(
          text_begin, cut == Cut::between_families ? text_.size() : piece_bytes);
      text_begin += text.size();
      out += text;
      break;
    }
  }
  return out;
}

size_t Metrics::largest_family_bytes() const {
  size_t largest = text_.size();
  for (const Family& family : families_) {
    size_t bytes = 0;
    for (uint32_t i = family.first_line; i != none; i = lines_[i].next)
      bytes += sizeof(Line) + lines_[i].series.size;
    largest = std::max(largest, bytes);
  }
  return largest;
}

std::string Metrics::write() {
  unwritten_ = {};
  std::string out = next_piece(Cut::anywhere);
  for (std::string piece; !(piece = next_piece(Cut::anywhere)).empty();) out += piece;
  return out;
}

}  // namespace alloy
