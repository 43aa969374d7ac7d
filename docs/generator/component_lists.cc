#include "component_lists.h"

#include <algorithm>
#include <fnmatch.h>
#include <set>
#include <stdexcept>
#include <vector>

#include <fmt/ranges.h>

#include "base/file.h"
#include "base/text.h"
#include "component/registry.h"
#include "services/identity.h"
#include "signals/series.h"
#include "text/go_strings.h"

namespace alloy {
namespace {

// Returns the parts of a text that stand between backticks.
std::vector<std::string_view> code_in(std::string_view text) {
  std::vector<std::string_view> code;
  const auto parts = split(text, '`');
  for (size_t i = 1; i < parts.size(); i += 2) code.push_back(parts[i]);
  return code;
}

std::string known_component(std::string name) {
  if (std::ranges::count(built_in_components(), name, &ComponentType::name) == 0)
    throw std::runtime_error(fmt::format("a list names {}, which is no component", name));
  return name;
}

class DeafHost final : public ComponentHost {
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}
};

// A component that has no arguments yet touches neither the network nor files.
MetricFamilies metrics_at_creation(const ComponentType& type) {
  SeriesStore series;
  Identity identity;
  Services services;
  services.add<SeriesStore>(series);
  services.add<Identity>(identity);
  ManualClock clock;
  Executor executor(1, 1);
  DeafHost host;
  MetricRegistry metrics;
  const auto component = type.create({.id = fmt::format("{}.example", type.name),
                                      .label = "example",
                                      .metrics = metrics,
                                      .executor = executor,
                                      .strand = executor.strand(),
                                      .clock = clock,
                                      .services = services,
                                      .stability_min = Stability::experimental,
                                      .host = host});
  MetricFamilies families;
  metrics.collect(families);
  return families;
}

std::set<std::string> labels_of(const MetricFamily& family) {
  std::set<std::string> labels;
  for (const MetricSample& sample : family.samples) {
    for (const auto& [name, value] : sample.labels) {
      if (name != "le" && name != "quantile") labels.insert(fmt::format("`{}`", name));
    }
  }
  return labels;
}

std::string_view name_of_type(MetricType type) {
  constexpr std::string_view names[] = {"counter", "gauge", "histogram", "summary"};
  return names[static_cast<size_t>(type)];
}

// The row may have more labels, because some series only appear later.
bool describes(std::string_view row, const MetricFamily& family) {
  const auto cells = split(row, '|');
  const auto is_listed = [&](const std::string& label) { return cells[3].contains(label); };
  return cells.size() > 4 && trim(cells[2]) == name_of_type(family.type) &&
         std::ranges::all_of(labels_of(family), is_listed) && trim(cells[4]) == family.help;
}

// Turns the lines "[?]NAME TYPE LABEL,LABEL HELP" of tests/e2e/families.py into sorted rows.
std::set<std::string> rows_of_exporter(std::string_view list) {
  std::set<std::string> rows;
  for (const std::string_view line : split(trim(list), '\n')) {
    const auto words = split(line.substr(line.starts_with('?') ? 1 : 0), ' ');
    const std::string labels =
        words.at(2) == "-" ? "" : fmt::format("`{}`", fmt::join(split(words[2], ','), "`, `"));
    rows.insert(fmt::format("| `{}` | {} | {} |\n", words[0], words[1], labels));
  }
  return rows;
}

}  // namespace

ComponentLists::ComponentLists(const std::filesystem::path& source)
    : exporter_lists_(source / "tests/e2e/families") {
  read_families(read_file(source / "docs/reference/component-families.md").value());
  read_labels(read_file(source / "docs/reference/labels.md").value());
  read_metrics(read_file(source / "docs/generator/metrics.md.in").value());
}

void ComponentLists::read_labels(std::string_view text) {
  for (const std::string_view line : split(text, '\n')) {
    if (!line.starts_with("| `__meta_")) continue;
    const auto cells = split(line, '|');
    std::vector<std::string> labels;
    for (const std::string_view name : code_in(cells.at(2)))
      labels.push_back(fmt::format("`{}{}`", code_in(cells[1]).at(0), name));
    for (const std::string_view name : code_in(cells.at(3))) {
      const std::string component =
          fmt::format("{}{}", name.contains('.') ? "" : "discovery.", name);
      labels_[known_component(component)] += fmt::format("- {}\n", fmt::join(labels, ", "));
    }
  }
}

// The first sentence of a section is "Applies to", with patterns for the names of components.
void ComponentLists::read_families(std::string_view text) {
  std::string link;
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with("## ")) {
      std::string anchor = to_lower(line.substr(3));
      std::ranges::replace(anchor, ' ', '-');
      link = fmt::format("[{}](../reference/component-families.md#{})", line.substr(3), anchor);
    }
    if (!line.starts_with("Applies to ")) continue;
    for (const std::string_view pattern : code_in(line.substr(0, line.find(". ")))) {
      bool is_used = false;
      for (const ComponentType* type : built_in_components()) {
        const std::string name(type->name);
        if (::fnmatch(std::string(pattern).c_str(), name.c_str(), 0) != 0) continue;
        family_links_[name].push_back(link);
        is_used = true;
      }
      if (!is_used) throw std::runtime_error(fmt::format("no component matches {}", pattern));
    }
  }
}

void ComponentLists::read_metrics(std::string_view text) {
  std::vector<std::string_view> components;
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with("## ")) components = split(line.substr(3), ' ');
    if (!line.starts_with("| `")) continue;
    for (const std::string_view name : components)
      metrics_[known_component(std::string(name))].emplace(code_in(line).at(0), line);
  }
}

std::string ComponentLists::labels_section(const ComponentType& type) const {
  const auto labels = labels_.find(type.name);
  if (labels == labels_.end()) return "";
  return fmt::format(
      "\n## Labels of targets\n\nA target has those that apply to it. [Labels of discovered "
      "targets](../reference/labels.md) says how to use them.\n\n{}",
      labels->second);
}

std::string ComponentLists::family_links(const ComponentType& type) const {
  const auto links = family_links_.find(type.name);
  if (links == family_links_.end()) return "";
  return fmt::format("\n\n{} that it shares with its family: {}.",
                     type.is_ours ? "Behaviour" : "Differences from Grafana Alloy",
                     fmt::join(links->second, ", "));
}

std::string ComponentLists::exported_metrics_section(const ComponentType& type,
                                                     std::string_view text) const {
  constexpr std::string_view prefix = "prometheus.exporter.";
  if (!type.name.starts_with(prefix)) return "";
  const auto path = exporter_lists_ / fmt::format("{}.txt", type.name.substr(prefix.size()));
  if (std::filesystem::exists(path)) {
    return fmt::format(
        "\n## Exported metrics\n\nWhich of these appear depends on the arguments and on what there "
        "is to report. A `*` stands for names that are taken from the source of the data.\n\n"
        "| Metric | Type | Labels |\n| --- | --- | --- |\n{}",
        fmt::join(rows_of_exporter(read_file(path).value()), ""));
  }
  if (text.contains("\n## Metric names\n")) return "";
  throw std::runtime_error(
      fmt::format("{} needs {}, or a section \"Metric names\"", type.name, path.string()));
}

std::string ComponentLists::metrics_section(const ComponentType& type) const {
  const auto found = metrics_.find(type.name);
  const RowsByMetric rows = found == metrics_.end() ? RowsByMetric() : found->second;
  for (const auto& [name, family] : metrics_at_creation(type)) {
    if (rows.contains(name) && describes(rows.at(name), family)) continue;
    throw std::runtime_error(fmt::format(
        "docs/generator/metrics.md.in needs this row for {}:\n| `{}` | {} | {} | {} |", type.name,
        name, name_of_type(family.type), fmt::join(labels_of(family), ", "), family.help));
  }
  if (rows.empty()) return "";
  std::string section =
      "\n## Own metrics\n\nThese are on [`/metrics`](../monitoring.md), with the labels "
      "`component_id` and `component_path`. Some only appear once there is something to count.\n\n"
      "| Metric | Type | Labels | Description |\n| --- | --- | --- | --- |\n";
  for (const auto& [name, row] : rows) section += row + "\n";
  return section;
}

}  // namespace alloy
