// Groups the samples of a Prometheus text by family, wherever they are, and writes the text again.
// Untyped families are declared as such, and each histogram ends with an infinite bucket.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::exporter_static {

// The role of a sample in a summary or histogram. In other types, samples are always values.
enum class Part : unsigned char { value, count, sum };

// A parsed sample, whose strings point into the exposition text.
struct TextSample {
  Part part = Part::value;
  // Label values as written, unparsed.
  std::vector<std::pair<std::string_view, std::string_view>> labels;
  std::optional<double> bound;  // The quantile or bucket boundary, which is then no longer a label.
  double value = 0;
  std::optional<int64_t> milliseconds;
};

class TextFamily {
 public:
  explicit TextFamily(std::string_view name) : name_(name) {}

  std::string_view name() const { return name_; }
  // Returns the label that contains the boundary in this type of family, or an empty text.
  std::string_view bound_label() const;
  void add(TextSample sample);
  void write(std::string& out) const;

  std::optional<FamilyType> type;  // Unset until the type is declared or taken as untyped.
  std::optional<std::string_view> help;

 private:
  struct Metric {
    std::string labels;  // The labels in the form `a="b",c="d"`.
    std::optional<int64_t> milliseconds;
    std::vector<std::pair<double, double>> points;  // Bucket bounds or quantiles, with values.
    double value = 0;
    double sum = 0;
    double count = 0;
  };
  bool has_points() const { return type == FamilyType::summary || type == FamilyType::histogram; }
  Metric& metric_of(const TextSample& sample);
  void write_line(std::string& out, const Metric& metric, std::string_view suffix, double value,
                  std::optional<double> bound = {}) const;
  void write_points(std::string& out, const Metric& metric) const;

  std::string_view name_;
  std::deque<Metric> metrics_;
  std::map<std::vector<std::pair<std::string_view, std::string_view>>, Metric*> by_labels_;
};

class TextFamilies {
 public:
  // Returns the family that a sample's name belongs to, and the sample's role in it. For example,
  // "x_count" is part of the histogram "x" if there is one.
  std::pair<TextFamily&, Part> find_or_add(std::string_view name);
  // Returns the families with samples, in the order of the text.
  std::string to_text() const;

 private:
  std::deque<TextFamily> families_;
  std::map<std::string_view, TextFamily*> by_name_;
};

}  // namespace alloy::prometheus::exporter_static
