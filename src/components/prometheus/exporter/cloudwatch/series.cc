#include "components/prometheus/exporter/cloudwatch/series.h"

#include <cctype>

#include <fmt/format.h>

#include "text/go_strings.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

constexpr std::string_view help = "A metric of CloudWatch.";

bool is_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

}  // namespace

std::string label_name(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c == '%') {
      result += "_percent";
    } else {
      result += is_word(c) ? c : '_';
    }
  }
  return result;
}

std::string snake_case(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool begins_word = i > 0 && std::isupper(static_cast<unsigned char>(text[i])) != 0 &&
                             (std::islower(static_cast<unsigned char>(text[i - 1])) != 0 ||
                              std::isdigit(static_cast<unsigned char>(text[i - 1])) != 0);
    if (begins_word) result += '_';
    result += text[i];
  }
  return to_lower(label_name(result));
}

std::string metric_name(std::string_view service, std::string_view metric,
                        std::string_view statistic) {
  std::string start = snake_case(to_lower(service));
  while (start.starts_with('_')) start.erase(0, 1);
  if (!start.starts_with("aws")) start.insert(0, "aws_");
  return fmt::format("{}_{}_{}", start, snake_case(metric), snake_case(statistic));
}

void SeriesWriter::write(const std::string& metric,
                         const std::map<std::string, std::string>& labels, double value,
                         int64_t time) {
  std::string key = metric;
  for (const auto& [name, text] : labels) key += fmt::format("\n{}\n{}", name, text);
  if (!seen_.insert(std::move(key)).second) {
    ++duplicates_;
    return;
  }
  const std::vector<LabelView> views(labels.begin(), labels.end());
  out_.add_at(time, MetricKind::gauge, metric, help, views, value);
}

void SeriesWriter::add(const std::string& metric, const Series& series, double value,
                       int64_t time) {
  std::map<std::string, std::string> labels = {{"name", series.name}, {"region", series.region}};
  if (!series.account.id.empty()) labels.emplace("account_id", series.account.id);
  if (!series.account.alias.empty()) labels.emplace("account_alias", series.account.alias);
  for (const auto& [name, text] : series.dimensions)
    labels.emplace("dimension_" + spelled(name), text);
  for (const auto& [name, text] : series.tags) labels.emplace("tag_" + spelled(name), text);
  for (const auto& [name, text] : series.custom_tags)
    labels.emplace("custom_tag_" + spelled(name), text);
  write(metric, labels, value, time);
}

void SeriesWriter::add_resource(std::string_view service, const Resource& resource) {
  std::map<std::string, std::string> labels = {{"name", resource.arn}};
  for (const auto& [name, text] : resource.tags) labels.emplace("tag_" + spelled(name), text);
  std::string name = metric_name(service, "info", "");
  name.pop_back();  // The info metric has no statistic suffix.
  write(name, labels, 0, 0);
}

}  // namespace alloy::prometheus::exporter_cloudwatch
