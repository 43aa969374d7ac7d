#include "convert/otelcol/structure.h"

#include <algorithm>
#include <set>
#include <span>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/older_span_metrics.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/otelcol/tolerated_mistakes.h"

namespace alloy::convert::otelcol {
namespace {

std::span<const YamlMember> members_below(const YamlNode* map, std::string_view key) {
  const YamlNode* inner = map == nullptr ? nullptr : map->find(key);
  return inner == nullptr ? std::span<const YamlMember>() : inner->members;
}

std::span<const YamlNode> items_below(const YamlNode* map, std::string_view key) {
  const YamlNode* inner = map == nullptr ? nullptr : map->find(key);
  return inner == nullptr ? std::span<const YamlNode>() : inner->items;
}

bool is_top_level_key(std::string_view key) {
  return key == "service" || contains(sections, key, key_of);
}

bool is_configured(const YamlNode& root, Section section, std::string_view id) {
  const YamlNode* components = root.find(key_of(section));
  return components != nullptr && components->find(id) != nullptr;
}

// Checks that the components of a pipeline exist.
std::optional<StructureError> check_pipeline(const YamlNode& root, const YamlMember& pipeline) {
  const auto error = [&](size_t line, std::string_view what) {
    return StructureError{line, fmt::format("service::pipelines::{}: {}", pipeline.key, what)};
  };
  for (const Section section : {Section::receiver, Section::processor, Section::exporter}) {
    const YamlNode* ids = pipeline.value.find(key_of(section));
    if (ids != nullptr && !ids->is_null() && !ids->is_list())
      return error(ids->line, fmt::format("{} must be a list", key_of(section)));
    const bool has_none = ids == nullptr || ids->items.empty();
    if (has_none && section != Section::processor)
      return error(pipeline.line, fmt::format("must have at least one {}", name_of(section)));
    if (has_none) continue;
    for (const YamlNode& id : ids->items) {
      const bool may_be_connector = section != Section::processor;
      if (is_configured(root, section, id.text) ||
          (may_be_connector && is_configured(root, Section::connector, id.text)))
        continue;
      return error(id.line, fmt::format("references {} {} which is not configured",
                                        name_of(section), quote(id.text)));
    }
  }
  return std::nullopt;
}

void check_signal(const YamlNode& root, const YamlMember& pipeline,
                  std::vector<StructureError>& errors) {
  const std::string_view signal = type_of(pipeline.key);
  if (!contains(signal_names, signal)) {
    return errors.push_back({pipeline.line, fmt::format("unknown pipeline type {}", quote(signal)),
                             "there are metrics, logs and traces"});
  }
  for (const Section place : {Section::receiver, Section::processor}) {
    const auto ids = items_below(&pipeline.value, key_of(place));
    for (const YamlNode& id : ids) {
      const bool is_connector =
          place == Section::receiver && is_configured(root, Section::connector, id.text);
      const Section section = is_connector ? Section::connector : place;
      const std::string what = fmt::format("{} {}", name_of(section), quote(id.text));
      if (!find_kind(section, type_of(id.text))->signals.contains(signal.front()))
        errors.push_back({id.line, fmt::format("{} doesn't pass on {}", what, signal)});
      if (place == Section::processor && &*std::ranges::find(ids, id.text, &YamlNode::text) != &id)
        errors.push_back({id.line, fmt::format("{} is in this pipeline twice", what)});
    }
  }
}

// The Collector accepts a string in place of a list of ids, and ignores duplicate ids.
void normalise_ids(Settings map, Section section, Diagnostics& diagnostics) {
  YamlNode* const ids = map.find(key_of(section));
  if (ids == nullptr) return;
  if (ids->is_map() && section == Section::extension)
    return diagnostics.add(Severity::warning, "extensions is no list, and is left out", ids->line);
  if (ids->is_scalar()) *ids = split_at_commas(*ids);
  for (YamlNode& id : ids->items) id.text = std::string(trim(id.text));
  if (section == Section::processor) return;
  std::set<std::string> seen;
  std::erase_if(ids->items, [&](const YamlNode& id) { return !seen.insert(id.text).second; });
}

// An extension that can't run is an error if `extensions` is a list. If it is a string, the
// extension is left out, because earlier releases ignored the string and ran such files.
void normalise_extensions(const YamlNode& root, Settings service, Diagnostics& diagnostics) {
  const bool is_text = !service.node().text_of("extensions").empty();
  normalise_ids(service, Section::extension, diagnostics);
  if (!is_text) return;
  std::erase_if(service.find("extensions")->items, [&](const YamlNode& id) {
    if (is_configured(root, Section::extension, id.text) &&
        find_kind(Section::extension, type_of(id.text)) != nullptr)
      return false;
    diagnostics.add(Severity::warning,
                    fmt::format("extension {} is unknown, and is left out", quote(id.text)),
                    id.line);
    return true;
  });
}

// If there are only profile pipelines, they stay and are refused later.
void leave_out_profiles(YamlNode& pipelines, Diagnostics& diagnostics) {
  const auto is_of_profiles = [](const YamlMember& each) {
    return type_of(each.key) == "profiles";
  };
  if (std::ranges::all_of(pipelines.members, is_of_profiles)) return;
  for (const YamlMember& pipeline : pipelines.members) {
    if (!is_of_profiles(pipeline)) continue;
    diagnostics.add(Severity::warning,
                    fmt::format("the pipeline {} is left out: this program doesn't take profiles "
                                "by OTLP, and their senders are refused",
                                quote(pipeline.key)),
                    pipeline.line);
  }
  std::erase_if(pipelines.members, is_of_profiles);
}

}  // namespace

// Limits components times pipelines, as the translation examines every such pair.
bool check_pairs(const YamlNode& root, Diagnostics& diagnostics) {
  constexpr size_t pairs_max = 25'000'000;
  size_t components = 0;
  for (const Section section : sections) components += members_below(&root, key_of(section)).size();
  const auto all = members_below(root.find("service"), "pipelines");
  if (all.size() * components <= pairs_max) return true;
  diagnostics.add(Severity::critical,
                  fmt::format("{} pipelines times {} components are more than {}", all.size(),
                              components, pairs_max),
                  all.front().line);
  return false;
}

void normalise_service(YamlNode& root, Diagnostics& diagnostics) {
  if (const YamlNode* kind = root.find("kind");
      kind != nullptr && root.find("apiVersion") != nullptr) {
    return diagnostics.add(Severity::critical,
                           "this is a manifest for Kubernetes, not the configuration inside it",
                           kind->line);
  }
  for (YamlMember& part : root.members) {
    if (!is_top_level_key(part.key) || part.value.is_map()) continue;
    if (!part.value.items.empty() || !part.value.text.empty())
      diagnostics.add(Severity::warning, part.key + " is no map, and is left out", part.line);
    part.value = {.line = part.line};
  }
  if (!check_pairs(root, diagnostics)) return;
  Settings(root).if_given("service", [&](Settings service) {
    normalise_extensions(root, service, diagnostics);
    service.if_given("pipelines", [&](Settings pipelines) {
      leave_out_profiles(pipelines.node(), diagnostics);
      for (YamlMember& pipeline : pipelines.node().members)
        for (const Section section : {Section::receiver, Section::processor, Section::exporter})
          normalise_ids(Settings(pipeline.value), section, diagnostics);
    });
  });
  for (const YamlMember& connector : members_below(&root, "connectors")) {
    for (const Section section : {Section::receiver, Section::exporter}) {
      if (!is_configured(root, section, connector.key)) continue;
      diagnostics.add(Severity::warning,
                      fmt::format("connector {} hides one of the {} with the same id",
                                  quote(connector.key), key_of(section)),
                      connector.line);
    }
  }
  if (!diagnostics.has(Severity::critical)) replace_span_metrics_processors(root, diagnostics);
}

std::vector<StructureError> find_unknown_parts(const YamlNode& root, Wiring wiring) {
  std::vector<StructureError> unknown;
  for (const YamlMember& member : root.members) {
    if (is_top_level_key(member.key)) continue;
    unknown.push_back(
        {member.line, fmt::format("'otelcol.configSettings' has invalid keys: {}", member.key)});
  }
  for (const Section section : sections) {
    for (const YamlMember& member : members_below(&root, key_of(section))) {
      const std::string_view type = type_of(member.key);
      const Kind* kind = find_kind(section, type);
      if (kind != nullptr && (!kind->is_our_own || wiring == Wiring::as_collector)) continue;
      unknown.push_back({member.line,
                         fmt::format("'{}' unknown type: {} for id: {}", key_of(section),
                                     quote(type), quote(member.key)),
                         kind == nullptr
                             ? suggest_types(section, type)
                             : "`alloy otel` runs it, and the format \"otel\" converts it"});
    }
  }
  return unknown;
}

std::string find_unknown(const YamlNode& root, Wiring wiring) {
  std::string text;
  for (const StructureError& error : find_unknown_parts(root, wiring)) {
    text += fmt::format("\n{} (line {})", error.message, error.line);
    if (!error.advice.empty()) text += "; " + error.advice;
  }
  return text;
}

std::optional<StructureError> check_service(const YamlNode& root) {
  for (const Section section : {Section::receiver, Section::exporter}) {
    if (members_below(&root, key_of(section)).empty())
      return {{0, fmt::format("no {} configuration specified in config", name_of(section))}};
  }
  const YamlNode* service = root.find("service");
  const auto pipelines = members_below(service, "pipelines");
  if (pipelines.empty()) {
    return {{0,
             "service::pipelines config validation failed: service must have at least one "
             "pipeline"}};
  }
  for (const YamlNode& id : items_below(service, "extensions")) {
    if (is_configured(root, Section::extension, id.text)) continue;
    return {{id.line,
             fmt::format("service::extensions: references extension {} which is not configured",
                         quote(id.text))}};
  }
  for (const YamlMember& pipeline : pipelines)
    if (auto error = check_pipeline(root, pipeline)) return error;
  return std::nullopt;
}

std::vector<StructureError> check_signals(const YamlNode& root) {
  std::vector<StructureError> errors;
  for (const YamlMember& pipeline : members_below(root.find("service"), "pipelines"))
    check_signal(root, pipeline, errors);
  for (const YamlMember& connector : members_below(&root, "connectors")) {
    const bool is_fed = is_in_service(root, Section::exporter, connector.key);
    if (is_fed == is_in_service(root, Section::receiver, connector.key)) continue;
    errors.push_back(
        {connector.line, fmt::format("connector {} is not among the {} of any pipeline",
                                     quote(connector.key), is_fed ? "receivers" : "exporters")});
  }
  return errors;
}

void leave_out_wrong_exporters(YamlNode& root, Diagnostics& diagnostics) {
  for (YamlMember& pipeline : Settings(root).at("service").at("pipelines").node().members) {
    const std::string_view signal = type_of(pipeline.key);
    std::vector<YamlNode>& ids = Settings(pipeline.value).find("exporters")->items;
    const auto section_of = [&](const YamlNode& id) {
      return is_configured(root, Section::connector, id.text) ? Section::connector
                                                              : Section::exporter;
    };
    const auto is_wrong = [&](const YamlNode& id) {
      return !find_kind(section_of(id), type_of(id.text))->takes.contains(signal.front());
    };
    // Without any exporter, the pipeline would drop its data in silence.
    const bool are_all_wrong = std::ranges::all_of(ids, is_wrong);
    for (const YamlNode& id : ids) {
      if (!is_wrong(id)) continue;
      const std::string what =
          fmt::format("{} {} doesn't take {}", name_of(section_of(id)), quote(id.text), signal);
      if (are_all_wrong) {
        add_tolerated_mistake(diagnostics, what + ", so this pipeline delivers nothing", id.line);
      } else {
        diagnostics.add(Severity::warning, what + ", and is left out of this pipeline", id.line);
      }
    }
    if (!are_all_wrong) std::erase_if(ids, is_wrong);
  }
}

bool is_in_service(const YamlNode& root, Section section, std::string_view id) {
  if (section == Section::connector)
    return is_in_service(root, Section::receiver, id) || is_in_service(root, Section::exporter, id);
  const auto names_it = [&](const YamlNode* map) {
    const auto ids = items_below(map, key_of(section));
    return std::ranges::find(ids, id, &YamlNode::text) != ids.end();
  };
  const YamlNode* service = root.find("service");
  if (section == Section::extension) return names_it(service);
  return std::ranges::any_of(members_below(service, "pipelines"),
                             [&](const YamlMember& pipeline) { return names_it(&pipeline.value); });
}

}  // namespace alloy::convert::otelcol
