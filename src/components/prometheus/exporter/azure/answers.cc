#include "components/prometheus/exporter/azure/answers.h"

#include <array>
#include <cctype>

#include <fmt/format.h>

#include "base/text.h"
#include "text/go_strings.h"

namespace alloy::prometheus::exporter_azure {
namespace {

constexpr std::array<std::string_view, 5> aggregations = {"minimum", "maximum", "average", "total",
                                                          "count"};
constexpr std::string_view resource_dimension = "microsoft.resourceid";

using Labels = std::map<std::string, std::string>;

// Replaces {name} by the text, and says whether it was there.
bool fill_in(std::string& text, std::string_view name, std::string_view value) {
  const std::string place = fmt::format("{{{}}}", name);
  bool is_there = false;
  for (size_t at = text.find(place); at != text.npos; at = text.find(place, at + value.size())) {
    text.replace(at, place.size(), value);
    is_there = true;
  }
  return is_there;
}

bool is_letter_or_digit(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

// "Rate (In/Out)" becomes "rate_in_out".
std::string metric_name(std::string_view text) {
  std::string name;
  for (const char c : to_lower(text)) {
    if (c == '-' || c == ' ' || c == '/' || c == '.') {
      name += '_';
    } else if (is_letter_or_digit(c) || c == '_' || c == ':') {
      name += c;
    }
  }
  return name;
}

// The newest value of an aggregation.
std::optional<double> newest(const std::vector<JsonNode>& data, std::string_view aggregation) {
  for (size_t i = data.size(); i > 0; --i)
    if (const JsonNode value = data[i - 1][aggregation]) return value.number();
  return std::nullopt;
}

struct Dimension {
  std::string name;
  std::string value;
};

// Returns the dimensions of a series. Its resource is stored in `resource`.
std::vector<Dimension> read_dimensions(JsonNode series, std::string& resource) {
  std::vector<Dimension> found;
  for (const JsonNode& item : series["metadatavalues"].elements()) {
    const std::string_view name = item["name"]["value"].text();
    if (to_lower(name) == resource_dimension) {
      resource = item["value"].text();
    } else {
      found.push_back({std::string(name), std::string(item["value"].text())});
    }
  }
  return found;
}

// Names of tags and dimensions may have characters that no label can have. "Cost-Center" becomes
// "tag_cost_center", but "request/resultCode" becomes "dimensionRequestresultCode".
std::string label_of_tag(std::string_view tag) {
  std::string label = "tag_";
  for (const char c : to_lower(tag)) label += is_letter_or_digit(c) ? c : '_';
  return label;
}

std::string label_of_dimension(std::string_view dimension) {
  std::string label = "dimension";
  for (const char c : dimension)
    if (is_letter_or_digit(c) || c == '_') label += c;
  return label;
}

void add_dimensions(const std::vector<Dimension>& dimensions, Labels& out) {
  for (const Dimension& dimension : dimensions) {
    std::string name = dimension.name;
    if (!name.empty())
      name[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(name[0])));
    out.emplace(dimensions.size() == 1 ? "dimension" : label_of_dimension(name), dimension.value);
  }
}

Labels labels_of(const Asked& asked, const std::string& resource, const Tags* tags) {
  Labels labels = {{"interval", asked.interval},
                   {"resourceGroup", group_of(resource)},
                   {"resourceID", resource},
                   {"resourceName", name_of(resource)},
                   {"subscriptionID", asked.subscription_id},
                   {"subscriptionName", asked.subscription_name},
                   {"timespan", asked.timespan}};
  for (const std::string& tag : asked.tags) {
    const bool is_known = tags != nullptr && tags->contains(tag);
    labels.emplace(label_of_tag(tag), is_known ? tags->at(tag) : "");
  }
  return labels;
}

void add_value(Labels labels, const Templates& templates, std::string_view type,
               std::string_view metric, std::string_view aggregation, std::string_view unit,
               double value, Output& out) {
  std::string name = templates.name;
  std::string help = templates.help;
  fill_in(name, "type", type);
  fill_in(help, "type", type);
  const std::array<std::pair<std::string_view, std::string_view>, 3> parts = {
      {{"metric", metric}, {"aggregation", aggregation}, {"unit", unit}}};
  for (const auto& [part, text] : parts) {
    fill_in(help, part, text);
    // Dimensions that aren't part of the name become labels.
    if (!fill_in(name, part, text)) labels.emplace(part, text);
  }
  const std::vector<LabelView> views(labels.begin(), labels.end());
  const auto family = out.help.emplace(metric_name(name), help).first;
  out.metrics.add(MetricKind::gauge, family->first, family->second, views, value);
}

}  // namespace

std::string group_of(std::string_view resource) {
  const auto parts = split(resource, '/');
  for (size_t i = 0; i + 1 < parts.size(); ++i)
    if (to_lower(parts[i]) == "resourcegroups") return std::string(parts[i + 1]);
  return "";
}

std::string name_of(std::string_view resource) {
  return std::string(resource.substr(resource.rfind('/') + 1));
}

void add_metrics(JsonNode answer, const Asked& asked, const std::string& resource,
                 const std::map<std::string, Tags>& tags, const Templates& templates, Output& out) {
  for (const JsonNode& metric : answer["value"].elements()) {
    for (const JsonNode& series : metric["timeseries"].elements()) {
      std::string subject = resource;
      const auto dimensions = read_dimensions(series, subject);
      subject = to_lower(subject);  // Azure's capitalization varies.
      const auto known = tags.find(subject);
      Labels labels = labels_of(asked, subject, known == tags.end() ? nullptr : &known->second);
      add_dimensions(dimensions, labels);
      const std::vector<JsonNode> data = series["data"].elements();
      for (const std::string_view aggregation : aggregations)
        if (const auto value = newest(data, aggregation))
          add_value(labels, templates, asked.type, metric["name"]["value"].text(), aggregation,
                    metric["unit"].text(), *value, out);
    }
  }
}

}  // namespace alloy::prometheus::exporter_azure
