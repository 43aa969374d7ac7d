// Writes metrics in Prometheus' text format, for people to read.
#include "wire/exposition_writer.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/formats/exposition_text.h"
#include "wire/float_text.h"

namespace alloy::wire {

namespace {

struct Line {
  std::string labels;
  const Sample* sample = nullptr;
  const HistogramSample* histogram = nullptr;
};

struct Family {
  std::string help;
  bool is_histogram = false;
  std::map<std::vector<std::string>, Line> lines;  // The key is the labels as "name=value".
};

class Writer {
 public:
  Writer(const SeriesStore& store, exposition::Dialect style, size_t bytes_max)
      : store_(store), style_(style), bytes_max_(bytes_max) {}

  Line* add(const Series& series);
  void describe(const SeriesMetadata& known);
  void write(std::string& out) const;
  void mark_histogram(const Series& series) { families_[family_of(series)].is_histogram = true; }

 private:
  std::string family_of(const Series& series) const {
    return std::string(store_.label(series, metric_name_label));
  }
  std::string number(double value) const {
    return style_ == exposition::Dialect::open_metrics ? format_bucket_bound(value)
                                                       : format_float(value);
  }
  void write_line(std::string& out, const std::string& name, const Line& line) const;
  void write_histogram(std::string& out, const std::string& name, const Line& line) const;

  const SeriesStore& store_;
  const exposition::Dialect style_;
  const size_t bytes_max_;
  size_t bytes_ = 0;
  size_t help_bytes_ = 0;
  std::map<std::string, Family> families_;
};

Line* Writer::add(const Series& series) {
  if (bytes_ >= bytes_max_) return nullptr;
  const std::string name = family_of(series);
  if (name.empty()) return nullptr;
  std::vector<std::string> key;
  std::string text;
  for (const Label& label : store_.labels_of(series)) {
    if (label.name == metric_name_label) continue;
    key.push_back(std::string(label.name) + "=" + std::string(label.value));
    exposition::add_label(text, escape_name(label.name, exposition::NameOf::label), label.value);
  }
  Line& line = families_[name].lines[std::move(key)];
  if (line.sample == nullptr && line.histogram == nullptr) bytes_ += name.size() + text.size();
  line.labels = std::move(text);
  return &line;
}

void Writer::describe(const SeriesMetadata& known) {
  if (help_bytes_ >= bytes_max_) return;
  const auto [family, is_new] = families_.try_emplace(family_of(*known.series));
  if (is_new) help_bytes_ += family->first.size() + known.metadata.help.size();
  family->second.help = known.metadata.help;
}

void Writer::write_line(std::string& out, const std::string& name, const Line& line) const {
  exposition::append_series(out, name, line.labels);
  out += ' ' + number(line.sample->value);
  if (const int64_t time = line.sample->timestamp_ms; time > 0) {
    out += ' ';
    out += style_ == exposition::Dialect::open_metrics ? number(static_cast<double>(time) / 1000)
                                                       : std::to_string(time);
  }
  out += '\n';
}

void Writer::write_histogram(std::string& out, const std::string& name, const Line& line) const {
  const NativeHistogram& histogram = *line.histogram->histogram;
  const double count =
      histogram.is_float ? histogram.count_float : static_cast<double>(histogram.count);
  const auto write_part = [&](const char* suffix, std::string_view labels, std::string_view value) {
    exposition::append_series(out, name + suffix, labels);
    out.append(" ").append(value).append("\n");
  };
  std::string with_bound = line.labels;
  exposition::add_label(with_bound, "le", "+Inf");
  write_part("_bucket", with_bound, format_float(count));
  write_part("_sum", line.labels, number(histogram.sum));
  write_part("_count", line.labels, format_float(count));
}

void Writer::write(std::string& out) const {
  for (const auto& [family_name, family] : families_) {
    if (family.lines.empty()) continue;
    const std::string name = escape_name(family_name, exposition::NameOf::metric);
    exposition::FamilyHead head{name, {}, family.is_histogram ? "histogram" : ""};
    if (!family.help.empty()) head.help = family.help;
    exposition::append_head(out, head, style_);
    for (const auto& [key, line] : family.lines) {
      line.histogram != nullptr ? write_histogram(out, name, line) : write_line(out, name, line);
    }
  }
}

}  // namespace

void write_exposition(std::string& out, const MetricBatch& batch, const SeriesStore& store,
                      exposition::Dialect style, size_t bytes_max) {
  Writer writer(store, style, bytes_max);
  for (const SeriesMetadata& metadata : batch.metadata) writer.describe(metadata);
  for (const Sample& sample : batch.samples) {
    if (Line* line = writer.add(*sample.series)) line->sample = &sample;
  }
  for (const HistogramSample& sample : batch.histograms) {
    Line* line = writer.add(*sample.series);
    if (line == nullptr) continue;
    line->histogram = &sample;
    writer.mark_histogram(*sample.series);
  }
  writer.write(out);
}

}  // namespace alloy::wire
