#include "convert/otelcol/translation.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/guards/missing_guards.h"
#include "convert/otelcol/joined_totals.h"
#include "convert/otelcol/structure.h"
#include "convert/otelcol/surroundings.h"
#include "convert/otelcol/telemetry/own_pipelines.h"
#include "convert/otelcol/telemetry/telemetry.h"

namespace alloy::convert::otelcol {
namespace {

void collect_members(const YamlNode& node, std::string_view key,
                     std::vector<const YamlMember*>& found) {
  for (const YamlNode& item : node.items) collect_members(item, key, found);
  for (const YamlMember& member : node.members) {
    if (member.key == key) found.push_back(&member);
    collect_members(member.value, key, found);
  }
}

// Returns the line of the setting that has become this statement of ours, or 0. Most settings keep
// their names, and their values tell those of one name apart.
size_t line_of_setting(const YamlNode& settings, std::string_view statement) {
  std::vector<const YamlMember*> found;
  collect_members(settings, statement.substr(0, statement.find_first_of(" :")), found);
  for (const YamlMember* member : found) {
    const YamlNode& value = member->value.items.empty() ? member->value : member->value.items[0];
    if (value.is_scalar() && statement.contains(quote(value.text))) return member->line;
  }
  return found.size() == 1 ? found.front()->line : 0;
}

// Returns "a.b.c" for the line `a.b "c" {`, and an empty text for a line within a block.
std::string component_of(std::string_view line) {
  const auto parts = split(line, '"');
  if (line.starts_with('\t') || parts.size() < 3) return {};
  return fmt::format("{}.{}", trim(parts[0]), parts[1]);
}

}  // namespace

Result<Translation> Translation::create(MergedSources sources, Catalogue catalogue,
                                        OwnTelemetry own) {
  Translation translation(std::move(sources));
  if (!translation.has_errors())
    normalise_service(translation.sources_.root, translation.sources_.diagnostics);
  if (!translation.has_errors()) translation.check_structure();
  if (!translation.has_errors()) translation.translate(catalogue, own);
  if (!translation.has_errors()) return translation;
  auto errors = translation.describe_all(Severity::critical);
  std::ranges::move(translation.describe_all(Severity::error), std::back_inserter(errors));
  return fail(fmt::format("{}", fmt::join(errors, "\n")), ErrorKind::invalid);
}

// A file often keeps components for later. It should run although we lack their types.
void Translation::remove_unused() {
  YamlNode& root = sources_.root;
  for (const Section section : sections) {
    YamlNode* components = Settings(root).find(key_of(section));
    if (components == nullptr) continue;
    std::erase_if(components->members, [&](const YamlMember& member) {
      if (is_in_service(root, section, member.key)) return false;
      if (find_kind(section, type_of(member.key)) == nullptr) {
        sources_.diagnostics.add(Severity::warning,
                                 fmt::format("{} {} has an unknown type, but is not in use",
                                             name_of(section), quote(member.key)),
                                 member.line);
      }
      return true;
    });
  }
}

void Translation::check_structure() {
  std::vector<StructureError> errors;
  if (auto mistake = check_service(sources_.root)) errors.push_back(*std::move(mistake));
  remove_unused();
  std::ranges::move(find_unknown_parts(sources_.root, Wiring::as_collector),
                    std::back_inserter(errors));
  if (errors.empty()) errors = check_signals(sources_.root);
  for (const auto& [line, message, advice] : errors) {
    sources_.diagnostics.add(Severity::critical,
                             advice.empty() ? message : fmt::format("{}; {}", message, advice),
                             line);
  }
}

void Translation::take_log_settings() {
  Settings(sources_.root).at("service").if_given("telemetry", [&](Settings telemetry) {
    telemetry.if_given("logs", [&](Settings logs) {
      if (const YamlNode* fields = logs.find("initial_fields"); fields && fields->is_map()) {
        log_fields_ = *fields;
        logs.remove("initial_fields");
      }
      const YamlNode* const given = logs.find("output_paths");
      if (given == nullptr || given->is_map()) return;
      const YamlNode list = given->is_scalar() ? split_at_commas(*given) : *given;
      for (const YamlNode& path : list.items) log_paths_.push_back(path.text);
      logs.remove("output_paths");
    });
  });
}

void Translation::translate(Catalogue catalogue, OwnTelemetry own) {
  Diagnostics& diagnostics = sources_.diagnostics;
  leave_out_wrong_exporters(sources_.root, diagnostics);
  fit_to_service(sources_.root, diagnostics);
  join_totals_without_tenants(sources_.root);
  take_log_settings();
  if (own == OwnTelemetry::pushed) add_own_pipelines(sources_.root, diagnostics);
  std::vector<Component> components;
  convert_telemetry(sources_.root, Wiring::as_collector, components, diagnostics);
  CollectorConverter converter({.root = sources_.root,
                                .catalogue = catalogue,
                                .purpose = Purpose::run,
                                .wiring = Wiring::as_collector,
                                .references = &sources_.references});
  if (const auto converted = converter.convert(components, diagnostics); !converted) {
    const auto errors = converter.errors();
    for (const auto& [line, message] : errors) diagnostics.add(Severity::critical, message, line);
    if (errors.empty()) diagnostics.add(Severity::critical, converted.error().message());
    return;
  }
  origins_ = converter.origins();
  // Values that occur in component ids, such as "default", aren't masked: the UI needs the ids.
  std::string ids;
  for (const Component& component : components) ids += component.id() + '\n';
  sources_.forget_values_in(ids);
  guards_ = shut_where_guards_are_missing(components, origins_, catalogue, sources_);
  sources_.texts.clear();  // The parsed texts are large, and this object is kept for its messages.
  Conversion written;
  finish(std::move(components), catalogue, written);
  text_ = with_variables(written.text);
  for (const Diagnostic& mistake : written.diagnostics.all()) {
    // The writer's messages begin with the component and the attribute.
    const std::string_view all = mistake.summary;
    const std::string_view component = all.substr(0, all.find(": "));
    const std::string_view rest =
        origins_.contains(component) ? trim(all.substr(component.size()), ": ") : all;
    const Diagnostic located = locate(component, rest, rest);
    diagnostics.add(Severity::critical, located.summary, located.line);
  }
}

std::vector<std::string> Translation::describe_all(Severity severity) const {
  std::vector<std::string> texts;
  std::set<std::string> seen;
  for (const Diagnostic& each : sources_.diagnostics.all()) {
    if (each.severity != severity) continue;
    std::string text = sources_.describe(each.line, each.summary);
    // Each pipeline has its own copy of a processor, with the same errors.
    if (seen.insert(text).second) texts.push_back(std::move(text));
  }
  return texts;
}

std::string Translation::describe(size_t line_of_text, std::string_view message) const {
  const auto lines = split(text_, '\n');
  if (line_of_text == 0 || line_of_text > lines.size()) return sources_.describe(0, message);
  size_t head = line_of_text - 1;
  while (head > 0 && (lines[head].empty() || lines[head].starts_with('\t') || lines[head] == "}"))
    --head;
  const Diagnostic located =
      locate(component_of(lines[head]), trim(lines[line_of_text - 1]), message);
  return sources_.describe(located.line, located.summary);
}

Diagnostic Translation::locate(std::string_view component, std::string_view statement,
                               std::string_view message) const {
  const auto origin = origins_.find(component);
  if (origin == origins_.end()) return {Severity::critical, std::string(message)};
  const auto& [section, id] = origin->second;
  const YamlMember& source =
      *std::ranges::find(sources_.root.find(key_of(section))->members, id, &YamlMember::key);
  const size_t line = line_of_setting(source.value, statement);
  return {.severity = Severity::critical,
          .summary = fmt::format("{}/{}: {}", name_of(section), id, message),
          .line = line == 0 ? source.line : line};
}

}  // namespace alloy::convert::otelcol
