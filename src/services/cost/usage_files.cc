// Finds the queries in rule files and dashboards. Each `expr` counts, wherever it stands, so this
// also reads PrometheusRule resources, Grafana's alerts, and dashboards in any of their wrappings.
#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "services/cost/usage.h"
#include "text/evaluation_budget.h"
#include "text/json_document.h"
#include "text/yaml.h"

namespace alloy::cost {
namespace {

constexpr size_t file_depth_max = 64;
constexpr size_t owner_bytes_max = 300;

// The reader of YAML doesn't take all escapes of JSON.
Result<YamlNode> tree_of(const JsonNode& json, size_t depth) {
  if (depth > file_depth_max) return fail("it is nested too deeply");
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget != nullptr && !budget->take_bytes(sizeof(YamlMember))) return fail(budget->refusal());
  YamlNode node;
  if (json.is_text()) {
    node.kind = YamlNode::Kind::scalar;
    node.text = json.text();
  } else if (json.is_array()) {
    node.kind = YamlNode::Kind::list;
    for (const JsonNode& element : json.elements()) {
      TRY(YamlNode item, tree_of(element, depth + 1));
      node.items.push_back(std::move(item));
    }
  } else if (json.is_object()) {
    node.kind = YamlNode::Kind::map;
    for (const auto& [key, member] : json.members()) {
      TRY(YamlNode value, tree_of(member, depth + 1));
      node.members.push_back({std::string(key), 0, std::move(value)});
    }
  }
  return node;
}

// The owner of a query, as the YAML nodes around it describe it. The texts belong to the tree.
struct Owner {
  void learn(const YamlNode& node) {
    const auto take = [&](std::string_view key, std::string_view as) {
      name = node.text_of(key);
      kind = as;
    };
    if (dashboard.empty() && (node.find("panels") != nullptr || node.find("rows") != nullptr)) {
      dashboard = node.text_of("title");
    } else if (!node.text_of("alert").empty()) {
      take("alert", "alert");
    } else if (!node.text_of("record").empty()) {
      take("record", recording_rule);
    } else if (const YamlNode* const record = node.find("record");
               record != nullptr && !record->text_of("metric").empty()) {
      // Grafana's own recording rules have this form.
      name = record->text_of("metric");
      kind = recording_rule;
      has_outer_condition = true;
    } else if (node.find("title") != nullptr || node.find("targets") != nullptr) {
      take("title", node.find("condition") != nullptr ? "alert" : "panel");
      has_outer_condition = kind == "alert" || node.find("alert") != nullptr;
    } else if (kind != "panel" && kind != "alert" && node.find("name") != nullptr) {
      take("name", node.text_of("type") == "query" ? "variable" : "query");
    }
    if (const YamlNode* const own = node.find("datasource"); own != nullptr && !own->is_null())
      source = own->is_map() ? own->text_of("type") : "";
  }

  std::string_view kind = "query";
  std::string_view name;
  std::string_view dashboard;
  std::string_view source;
  bool has_outer_condition = false;
  size_t first_of_alert = 0;
};

struct QueryFinder {
  Result<> read_json(std::string_view text);
  Result<> read_yaml(std::string_view text);
  void walk(const YamlNode& node, Owner owner);
  Query query_at(const YamlNode& node, const Owner& owner) const;
  void give_up(const Query& query, std::string_view why);

  Usage& usage;
  std::string file;
  size_t lines_before = 0;
};

Result<> QueryFinder::read_json(std::string_view text) {
  TRY(const JsonDocument document, JsonDocument::parse(text));
  TRY(const YamlNode tree, tree_of(document.root(), 0));
  walk(tree, {});
  return {};
}

Result<> QueryFinder::read_yaml(std::string_view text) {
  while (!text.empty() && has_time_for(100)) {
    const std::string_view document = text.substr(0, std::min(text.find("\n---"), text.size()) + 1);
    const auto tree = parse_yaml(document);
    // Parsing again with leading blank lines makes the error name the right line of the file.
    if (!tree) TRY(parse_yaml(std::string(lines_before, '\n').append(document)));
    if (!tree) return std::unexpected(tree.error());
    walk(*tree, {});
    lines_before += static_cast<size_t>(std::ranges::count(document, '\n'));
    text.remove_prefix(document.size());
  }
  return {};
}

void QueryFinder::walk(const YamlNode& node, Owner owner) {
  if (!has_time_for(node.members.size())) return;
  if (!owner.has_outer_condition) owner.first_of_alert = usage.queries.size();
  if (node.is_map()) owner.learn(node);
  for (const YamlNode& item : node.items) walk(item, owner);
  const bool has_targets = node.find("targets") != nullptr;
  const bool is_ad_hoc = node.text_of("type") == "adhoc";
  for (const YamlMember& member : node.members) {
    const YamlNode& value = member.value;
    const bool is_query =
        member.key == "expr" ||
        (owner.kind == "variable" && (member.key == "query" || member.key == "stream"));
    if (is_query && !trim(value.text).empty()) {
      const Query query = query_at(value, owner);
      if (const Result<> added = usage.add_query(query); !added)
        give_up(query, added.error().message());
    } else if (member.key == "libraryPanel" && !has_targets) {
      give_up(query_at(value, owner), "its queries are in a library panel");
    } else if (member.key == "filters" && is_ad_hoc && !value.items.empty()) {
      give_up(query_at(value, owner), "its saved filters are added to the dashboard's queries");
    } else if (owner.kind == "alert" && value.text.contains("{{") &&
               (value.text.contains("query \"") || value.text.contains("| query"))) {
      give_up(query_at(value, owner), quote_abridged(member.key) + " is a template with a query");
    } else if (value.text.contains("expr:") || value.text.contains("\"expr\"")) {
      give_up(query_at(value, owner), quote_abridged(member.key) + " is a file of its own");
    } else {
      walk(value, owner);
    }
  }
}

Query QueryFinder::query_at(const YamlNode& node, const Owner& owner) const {
  std::string place = node.line > 0 ? fmt::format("{}:{}", file, lines_before + node.line) : file;
  if (!owner.dashboard.empty()) place += ", " + abridged(owner.dashboard, owner_bytes_max);
  return {.kind = owner.kind,
          .name = abridged(owner.name, owner_bytes_max),
          .place = std::move(place),
          .text = node.text,
          .may_be_promql = owner.source != "loki",
          .may_be_logql = owner.source != "prometheus",
          .has_outer_condition = owner.has_outer_condition,
          .first_of_alert = owner.first_of_alert};
}

void QueryFinder::give_up(const Query& query, std::string_view why) {
  std::string note = fmt::format("{}: {} {}: {}", query.place, query.kind, quote(query.name),
                                 abridged(why, owner_bytes_max));
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget == nullptr || budget->take_bytes(note.size()))
    usage.unchecked.push_back(std::move(note));
}

}  // namespace

Result<> Usage::add_file(std::string_view name, std::string_view text) {
  QueryFinder finder{*this, abridged(name, owner_bytes_max)};
  const size_t before = queries.size() + unchecked.size();
  const bool is_json = trim(text).starts_with('{') || trim(text).starts_with('[');
  if (const Result<> read = is_json ? finder.read_json(text) : finder.read_yaml(text); !read)
    return fail(fmt::format("{}: {}", finder.file, read.error().message()));
  if (queries.size() + unchecked.size() == before)
    unchecked.push_back(finder.file + ": it has no query in PromQL or LogQL");
  return {};
}

}  // namespace alloy::cost
