#include "collector_types.h"

#include <stdexcept>

#include <fmt/ranges.h>

#include "base/file.h"
#include "base/text.h"

namespace alloy {
namespace {

using namespace convert::otelcol;

constexpr std::string_view table_head =
    "| Type | Follows | Compared with | Real peers |\n| --- | --- | --- | --- |\n";

// Takes "receiver redis" or "receivers redis".
const Kind* kind_named(std::string_view name) {
  for (const Section section : sections) {
    const Kind* kind = find_kind(section, name.substr(name.find(' ') + 1));
    if (kind != nullptr && name.starts_with(name_of(section))) return kind;
  }
  throw std::runtime_error(fmt::format("a test names {}, which is no type", name));
}

// The exporter prometheus begins with a processor, but its settings are those of the endpoint.
std::string_view component_of(const Kind& kind) {
  const bool is_endpoint = &kind == kind_named("exporter prometheus");
  return is_endpoint ? "otelcol.exporter.prometheus_endpoint" : kind.component;
}

std::string listed(const std::set<std::string>& texts, std::string_view otherwise) {
  return texts.empty() ? std::string(otherwise) : fmt::to_string(fmt::join(texts, ", "));
}

}  // namespace

CollectorTypes::CollectorTypes(const std::filesystem::path& source) {
  for (const Section section : sections)
    for (const Kind& kind : kinds_of(section))
      if (!kind.type.starts_with('@') && !kind.component.empty()) types_[&kind] = {};
  const auto read = [&](std::string_view path) {
    return read_file(source / "tests" / path).value();
  };
  const std::string modules = read("interop/collector/go.mod");
  for (const std::string_view line : split(modules, '\n'))
    if (line.contains("/collector/otelcol v")) version_ = split(line, ' ').at(1).substr(1);
  read_cases(read("interop/collector/cases.txt"));
  read_settings(read("interop/collector/settings.txt"), "the Collector's settings");
  read_settings(read("interop/collector/settings_from_sources.txt"), "the settings in its sources");
  const std::string baseline = read("conformance-baseline.txt");
  for (const std::string_view name : split(baseline, '\n'))
    if (name.starts_with("otel/"))
      read_recording(read(fmt::format("conformance/cases/{}.json", name)));
  for (const char* folder : {"tests/e2e", "tests/interop/servers"})
    for (const auto& file : std::filesystem::directory_iterator(source / folder))
      if (file.path().extension() == ".py") read_peers(read_file(file.path()).value());
}

// comparison_test.py checks that these are the types which it runs.
void CollectorTypes::read_cases(std::string_view text) {
  std::set compared = {kind_named("receiver otlp"), kind_named("exporter otlp_http")};
  for (const std::string_view line : split(trim(text), '\n')) {
    if (line.empty() || line[0] == ' ' || line[0] == '#') continue;
    const auto words = split(line.substr(0, line.find_first_of("/:")), ' ');
    const bool takes_format = words[0].find_first_not_of("mltcsp") != line.npos;
    const Kind* kind = takes_format ? find_kind(Section::receiver, words.at(1)) : nullptr;
    for (const Section section : {Section::exporter, Section::connector, Section::processor})
      if (kind == nullptr) kind = find_kind(section, words.at(1));
    compared.insert(kind);
  }
  for (const Kind* kind : compared) types_.at(kind).comparisons.insert("the Collector's output");
}

void CollectorTypes::read_settings(std::string_view text, std::string_view comparison) {
  constexpr std::string_view removed = "removed ";
  for (const std::string_view line : split(trim(text), '\n')) {
    if (line.empty() || line[0] == ' ' || line[0] == '#' || line.starts_with("group ")) continue;
    if (line.starts_with(removed)) {
      types_.at(kind_named(line.substr(removed.size()))).is_removed = true;
    } else if (const Kind* kind = kind_named(line); !kind->component.empty()) {
      types_.at(kind).comparisons.emplace(comparison);
    }
  }
}

// A component that stands in for a type follows other rules there than in Grafana Alloy.
void CollectorTypes::read_recording(std::string_view text) {
  if (!text.contains(R"("kind": "pipeline")") || !text.contains(R"("recorded_with": "v)")) return;
  for (auto& [kind, evidence] : types_)
    if (!kind->is_substitute && text.contains(fmt::format(R"("{} \")", kind->component)))
      evidence.comparisons.insert("Grafana Alloy's output");
}

// Reads comments such as "# Real peer of receiver kafka, exporter kafka: a Kafka broker."
void CollectorTypes::read_peers(std::string_view test) {
  constexpr std::string_view mark = "# Real peer of ";
  for (const std::string_view line : split(test, '\n')) {
    if (!line.starts_with(mark)) continue;
    const auto parts = split(line.substr(0, line.rfind('.')).substr(mark.size()), ':');
    for (const std::string_view name : split(parts[0], ','))
      types_.at(kind_named(trim(name))).peers.emplace(trim(parts.at(1)));
  }
}

std::string CollectorTypes::row(const Kind& kind, std::string_view name) const {
  const auto& [comparisons, peers, is_removed] = types_.at(&kind);
  return fmt::format("| {} {} | {} | {} | {} |\n", name_of(kind.section), name,
                     is_removed ? "older Collectors" : "Collector " + version_,
                     listed(comparisons, "nothing"), listed(peers, "none"));
}

std::string CollectorTypes::page() const {
  std::set<std::string> rows;
  for (const auto& [kind, evidence] : types_)
    rows.insert(row(*kind, fmt::format("[`{}`](../components/{}.md)", spelled_type(*kind),
                                       component_of(*kind))));
  return fmt::format(R"(# Types of the Collector

These are the types of [`alloy otel`](../collector.md). `make docs` writes this page from the tests.
A type without a comparison or a real peer is only tested against mocks and our own expectations.

| Compared with | Meaning |
| --- | --- |
| the Collector's output | Both get the same YAML and random input, and the results are compared |
| the Collector's settings | Each of its settings and defaults is tried in the translation |
| the settings in its sources | The same, but no Collector printed them; many defaults are 0.139's |
| Grafana Alloy's output | The component runs in a pipeline that was recorded with Grafana Alloy |

{}{})",
                     table_head, fmt::join(rows, ""));
}

std::string CollectorTypes::section(std::string_view component) const {
  std::set<std::string> rows;
  for (const auto& [kind, evidence] : types_)
    if (component_of(*kind) == component)
      rows.insert(row(*kind, fmt::format("`{}`", spelled_type(*kind))));
  if (rows.empty()) return "";
  return fmt::format(
      "\n## As a type of the Collector\n\n[Types of the "
      "Collector](../reference/collector-types.md) explains this table.\n\n{}{}",
      table_head, fmt::join(rows, ""));
}

}  // namespace alloy
