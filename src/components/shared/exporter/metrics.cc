#include "components/shared/exporter/metrics.h"

#include <algorithm>
#include <numeric>
#include <unordered_set>

#include <fmt/format.h>

#include "base/formats/float_text.h"
#include "base/formats/unicode.h"
#include "base/text.h"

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

// Escapes line ends, backslashes and `quote`.
void append_escaped(std::string& out, std::string_view text, char quote) {
  if (!text.contains('\\') && !text.contains('\n') && !text.contains(quote)) {
    out += text;
    return;
  }
  size_t start = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c != '\\' && c != '\n' && c != quote) continue;
    out += text.substr(start, i - start);
    out += '\\';
    out += c == '\n' ? 'n' : c;
    start = i + 1;
  }
  out += text.substr(start);
}

// What is not UTF-8 becomes U+FFFD.
void append_label_value(std::string& out, std::string_view value) {
  if (is_utf8(value)) return append_escaped(out, value, '"');
  append_escaped(out, valid_utf8(value), '"');
}

void append_help(std::string& out, std::string_view help) { append_escaped(out, help, '\\'); }

// The labels with one more, for a bucket or a quantile.
std::vector<LabelView> with_label(LabelViews labels, LabelView last) {
  std::vector<LabelView> all(labels.begin(), labels.end());
  all.push_back(last);
  return all;
}

}  // namespace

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
  if (is_too_large()) return none;
  if (families_.size() * 2 >= places_.size()) {
    places_.assign(std::max<size_t>(places_.size() * 2, 64), none);
    for (size_t i = 0; i < families_.size(); ++i)
      places_[place_of(families_[i].hash, word(families_[i].name))] = static_cast<uint32_t>(i);
  }
  const size_t hash = std::hash<std::string_view>()(name);
  uint32_t& place = places_[place_of(hash, name)];
  if (place == none) {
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
      series_ += labels[order[i]].first;
      series_ += "=\"";
      append_label_value(series_, labels[order[i]].second);
      series_ += '"';
    }
    series_ += '}';
  }
  return {.start = static_cast<uint32_t>(start),
          .size = static_cast<uint32_t>(series_.size() - start)};
}

void Metrics::add(MetricKind kind, std::string_view family_name, std::string_view help,
                  std::string_view sample, LabelViews labels, double value) {
  const uint32_t known = family(kind, family_name, help);
  if (known != none) add_line(known, {.series = add_series(sample, labels), .value = value});
}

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

void Metrics::add(const Metrics& other) {
  if (is_too_large()) return;
  const auto start = static_cast<uint32_t>(series_.size());
  series_ += other.series_;
  text_ += other.text_;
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

void Metrics::conflict(std::string message) {
  ++conflict_count_;
  if (conflicts_.size() < conflicts_kept_max) conflicts_.push_back(std::move(message));
}

void Metrics::write_family(const Family& family, std::vector<const Line*>& lines,
                           std::string& out) {
  lines.clear();
  for (uint32_t i = family.first_line; i != none; i = lines_[i].next) lines.push_back(&lines_[i]);
  if (lines.empty()) return;
  if (family.help.size > 0) {
    out += "# HELP ";
    out += word(family.name);
    out += ' ';
    append_help(out, word(family.help));
    out += '\n';
  }
  out += "# TYPE ";
  out += word(family.name);
  out += ' ';
  out += name_of(family.kind);
  out += '\n';
  // The buckets of a histogram stay in their order.
  const bool is_sorted = family.kind < MetricKind::histogram;
  if (is_sorted) {
    std::ranges::sort(lines, [&](const Line* a, const Line* b) {
      const int order = series(*a).compare(series(*b));
      return order < 0 || (order == 0 && a < b);  // The first of equal ones stays.
    });
  }
  std::string_view last;
  std::unordered_set<std::string_view> known;  // Only for lines that aren't sorted.
  for (const Line* line : lines) {
    const std::string_view text = series(*line);
    if (is_sorted ? text == last : !known.insert(text).second) {
      conflict(
          fmt::format("collected metric {} was collected before with the same name and "
                      "label values",
                      text));
      continue;
    }
    last = text;
    out += text;
    out += ' ';
    out += format_float(line->value);
    if (line->time != 0) fmt::format_to(std::back_inserter(out), " {}", line->time);
    out += '\n';
  }
}

std::string Metrics::write() {
  std::string out;
  // Names come three times, and a number takes some 20 bytes.
  out.reserve(series_.size() + text_.size() + 2 * words_.size() + 20 * lines_.size());
  std::vector<const Family*> order;
  order.reserve(families_.size());
  for (const Family& family : families_) order.push_back(&family);
  std::ranges::sort(order, {}, [&](const Family* family) { return word(family->name); });
  std::vector<const Line*> lines;
  for (const Family* family : order) write_family(*family, lines, out);
  out += text_;
  return out;
}

}  // namespace alloy
