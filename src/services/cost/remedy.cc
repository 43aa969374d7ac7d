#include "services/cost/remedy.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/text.h"
#include "component/named_components.h"
#include "signals/relabel.h"

namespace alloy::cost {
namespace {

using Operation = LogSelector::Operation;

bool is_negative(const Matcher& matcher) {
  return matcher.operation == Operation::not_equal || matcher.operation == Operation::not_matches;
}

std::string quoted_list(auto&& names) {
  std::string text;
  for (const std::string_view name : names) text += (text.empty() ? "" : ", ") + quote(name);
  return text;
}

// Returns a string of the configuration language that is easy to read.
std::string literal(std::string_view text) {
  const bool is_raw = text.contains('"') && !text.contains('`') && !text.contains('\r');
  return is_raw ? fmt::format("`{}`", text) : quote(text);
}

std::string pattern_of(const Matcher& matcher) {
  if (matcher.expression) return matcher.value;
  std::string pattern;
  for (const char c : matcher.value) {
    if (std::string_view(R"(\.+*?()|[]{}^$)").contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

// One rule can only compare joined values, so any other condition is first noted in a label.
std::string relabel_text(std::string_view block, const Matchers& matchers) {
  std::string text;
  std::vector<std::string> sources;
  std::vector<std::string> patterns;
  for (const Matcher& matcher : matchers) {
    if (!is_negative(matcher) && (!matcher.expression || matchers.size() == 1)) {
      sources.push_back(matcher.label);
      patterns.push_back(pattern_of(matcher));
      continue;
    }
    sources.push_back(fmt::format("__tmp_cost_{}", sources.size()));
    patterns.emplace_back(is_negative(matcher) ? "" : "yes");
    text += fmt::format(
        "{} {{\n\tsource_labels = [{}]\n\tregex         = {}\n\ttarget_label  = {}\n\treplacement  "
        " = \"yes\"\n}}\n\n",
        block, quote(matcher.label), quote(pattern_of(matcher)), quote(sources.back()));
  }
  const bool has_notes = !text.empty();
  text += fmt::format(
      "{} {{\n\tsource_labels = [{}]\n\tregex         = {}\n\taction        = \"drop\"\n}}\n",
      block, quoted_list(sources), quote(fmt::to_string(fmt::join(patterns, ";"))));
  if (has_notes)
    text +=
        fmt::format("\n{} {{\n\tregex  = \"__tmp_cost_.*\"\n\taction = \"labeldrop\"\n}}\n", block);
  return text;
}

std::string comment_about(std::string_view text, const Names& names) {
  constexpr size_t shown_max = 5;
  if (names.empty()) return "";
  return fmt::format("// {}:\n// {}{}\n", text, quoted_list(names | std::views::take(shown_max)),
                     names.size() > shown_max ? " and more" : "");
}

std::string aggregate_text(const Grouping& grouping, const Branch& branch, const Usage& usage) {
  Names meaningless;
  Names gauges;
  std::string_view ending;
  for (const std::string_view name : branch.metrics) {
    if (usage.may_be_gauge(name))
      ending =
          "\n\t// This keeps the gauges from counting twice at first. Remove it after the "
          "rollout.\n"
          "\tend_input = true\n";
    if (name == "up" || name.ends_with("_info") || name.ends_with("_ratio") ||
        name.ends_with("_timestamp_seconds") || name.ends_with("_time_seconds")) {
      meaningless.insert(name);
    } else if (usage.may_be_gauge(name) && !branch.labels.contains("__type__")) {
      gauges.insert(name);
    }
  }
  // Totals per HA replica would begin at different times, and jump when the backend fails over. A
  // label that the rule names in `by` can't be the replica label.
  const auto replica = std::ranges::find_if(branch.labels, [&](std::string_view name) {
    return trim(name, "_").ends_with("replica") && !(grouping.by && grouping.keeps(name));
  });
  const std::string pairs =
      replica == branch.labels.end()
          ? ""
          : fmt::format("// If senders scrape the same targets, it needs replica_label = {}.\n",
                        quote(*replica));
  return fmt::format("// In a {} in front of the writer:\n", named::aggregator) + pairs +
         "// Several collectors need clustering there, or a label of their own in each result.\n" +
         comment_about("The sum of these is unlikely to mean anything", meaningless) +
         comment_about("These are added as gauges, unless their sender or `type` says otherwise",
                       gauges) +
         fmt::format("rule {{\n\t{} = {}\n\t{} = [{}]\n{}}}\n", grouping.by ? "match" : "match  ",
                     quote(selector_text(branch.matchers)), grouping.by ? "by   " : "without",
                     quoted_list(grouping.by ? *grouping.by : *grouping.without), ending);
}

std::string stage_text(const Remedy& remedy, const Branch& branch) {
  const std::string head = fmt::format("// As the last stage of a {}:\n", named::line_processor);
  const std::string selector = literal(selector_text(branch.matchers));
  if (!remedy.grouping)
    return head +
           fmt::format("stage.match {{\n\tselector = {}\n\taction   = \"drop\"\n}}\n", selector);
  const std::string stage =
      fmt::format("{0}stage.structured_metadata_drop {{\n{0}\tvalues = [{1}]\n{0}}}\n",
                  branch.matchers.empty() ? "" : "\t", quoted_list(*remedy.grouping->without));
  if (branch.matchers.empty()) return head + stage;
  return head + fmt::format("stage.match {{\n\tselector = {}\n\n{}}}\n", selector, stage);
}

struct OttlWords {
  std::string_view block, item, name;
};
constexpr std::array<OttlWords, 3> ottl_words = {{{"metric", "datapoint", "metric.name"},
                                                  {"log", "log", "log.event_name"},
                                                  {"trace", "span", "span.name"}}};

// Returns the path of the map that has an attribute, and the quoted key in it.
std::pair<std::string, std::string> ottl_attribute(std::string_view label, const OttlWords& words) {
  if (label.starts_with(resource_prefix))
    return {"resource.attributes", quote(label.substr(resource_prefix.size()))};
  if (words.item == "span" && label.starts_with(event_prefix))
    return {"spanevent.attributes", quote(label.substr(event_prefix.size()))};
  return {fmt::format("{}.attributes", words.item), quote(label)};
}

std::string ottl_condition(const Matcher& matcher, const OttlWords& words) {
  const auto [map, key] = ottl_attribute(matcher.label, words);
  std::string path = fmt::format("{}[{}]", map, key);
  if (matcher.label == metric_name_label) path = words.name;
  if (matcher.label == scope_label) path = "scope.name";
  if (matcher.label == severity_label) path = "log.severity_text";
  const bool is_attribute = path.ends_with(']');
  // Only OTTL's IsMatch can compare a number or boolean attribute with a text.
  const std::string& value = matcher.value;
  const bool may_be_no_text = is_attribute && (value == "true" || value == "false" ||
                                               value.find_first_of("0123456789-[{") == 0);
  std::string test =
      matcher.expression || may_be_no_text
          ? fmt::format("IsMatch({}, {})", path, quote("^(?s:" + pattern_of(matcher) + ")$"))
          : fmt::format("{} == {}", path, quote(value));
  if (is_attribute && matcher.accepts("") != is_negative(matcher))
    test = fmt::format("({} == nil or {})", path, test);
  return is_negative(matcher) ? fmt::format("not ({})", test) : test;
}

Result<std::vector<std::string>> ottl_editors(const Remedy& remedy, const Branch& branch,
                                              const OttlWords& words) {
  const auto is_of_resource = [](std::string_view label) {
    return label.starts_with(resource_prefix);
  };
  std::vector<std::string> editors;
  if (remedy.signal != Signal::metrics) {
    for (const std::string& label : *remedy.grouping->without) {
      if (is_of_resource(label) &&
          !std::ranges::all_of(branch.matchers, is_of_resource, &Matcher::label))
        return fail(quote_abridged(label) + " can only be removed from a whole service");
      if (remedy.signal == Signal::traces && label.starts_with(link_prefix))
        return fail("OTTL has no path to the attributes of links");
      const auto [map, key] = ottl_attribute(label, words);
      editors.push_back(fmt::format("delete_key({}, {})", map, key));
    }
    return editors;
  }
  const auto is_of_point = [&](std::string_view label) {
    return !is_of_resource(label) && label != scope_label && label != metric_name_label;
  };
  if (std::ranges::any_of(branch.matchers, is_of_point, &Matcher::label))
    return fail("OTTL adds up whole metrics, so match can't have an attribute of their points");
  Names kept;
  for (const std::string_view label : branch.labels) {
    if (is_of_point(label) && remedy.grouping->keeps(label)) kept.insert(label);
    if (!is_of_point(label) && !remedy.grouping->keeps(label))
      return fail("OTTL adds up within a resource and scope, so it can't remove " +
                  quote_abridged(label));
  }
  editors.push_back(fmt::format("aggregate_on_attributes(\"sum\", [{}])", quoted_list(kept)));
  return editors;
}

Result<std::string> ottl_text(const Remedy& remedy, const Branch& branch) {
  const OttlWords& words = ottl_words[static_cast<size_t>(remedy.signal)];
  constexpr std::array known = {metric_name_label, otlp_service_label, scope_label, severity_label};
  for (const Matcher& matcher : branch.matchers)
    if (remedy.signal != Signal::metrics && !contains(known, matcher.label))
      return fail(
          "spans and log records of OTLP are counted by __name__, __service__, __scope__ and "
          "__severity__, but not by " +
          quote_abridged(matcher.label));
  std::string condition;
  for (const Matcher& matcher : branch.matchers)
    condition += (condition.empty() ? "" : " and ") + ottl_condition(matcher, words);
  if (!remedy.grouping)
    return fmt::format("// In an {}:\n{}_conditions {{\n\tconditions = [{}]\n}}\n",
                       named::otlp_filter, words.block, literal(condition));
  TRY(const auto editors, ottl_editors(remedy, branch, words));
  std::string text = fmt::format("// In an {}:", named::otlp_transform);
  if (remedy.signal == Signal::metrics) {
    text.insert(
        0, fmt::format(
               "// This adds up only points of one request with the same times, and no summaries.\n"
               "// A cumulative sum jumps whenever a point is missing: use {} for those.\n",
               named::aggregator));
  }
  for (const std::string& editor : editors) {
    // The context is the first word of the path that is edited.
    const std::string path = editor.substr(editor.find('(') + 1);
    const std::string context =
        remedy.signal == Signal::metrics ? "metric" : path.substr(0, path.find('.'));
    text += fmt::format(
        "\n{}_statements {{\n\tcontext    = \"{}\"\n\tstatements = [{}]\n}}\n", words.block,
        context,
        literal(condition.empty() ? editor : fmt::format("{} where {}", editor, condition)));
  }
  return text;
}

}  // namespace

bool accepts_all(const Matchers& matchers, std::span<const Label> labels) {
  return has_time_for(matchers.size() * labels.size()) &&
         std::ranges::all_of(matchers, [&](const Matcher& matcher) {
           return matcher.accepts(value_in(labels, matcher.label));
         });
}

std::string selector_text(const Matchers& matchers) {
  std::string name;
  std::vector<std::string> others;
  for (const auto& [label, operation, value, expression] : matchers) {
    if (name.empty() && label == metric_name_label && operation == Operation::equal &&
        is_legacy_label_name(value)) {
      name = value;
    } else {
      others.push_back(fmt::format("{}{}{}", is_legacy_label_name(label) ? label : quote(label),
                                   operations[static_cast<size_t>(operation)], quote(value)));
    }
  }
  return others.empty() ? name : fmt::format("{}{{{}}}", name, fmt::join(others, ", "));
}

Branch::Branch(const Remedy& remedy, std::span<const Label> first)
    : family(value_of(first, family_label)) {
  const auto sources = service_sources(first);
  for (const Matcher& matcher : remedy.matchers) {
    if (is_about_sending(matcher.label)) continue;
    matchers.push_back(matcher);
    if (matcher.label != service_label) continue;
    matchers.back().label = sources.back();
    for (const std::string_view source : sources.first(sources.size() - 1))
      matchers.push_back({std::string(source), Operation::equal, "", {}});
    // Streams without this label take their service name from a label later in the list.
    if (matcher.accepts("") && family != otlp_family && sources.back() != "job")
      matchers.push_back({std::string(sources.back()), Operation::not_equal, "", {}});
  }
}

Result<std::string> text_of(const Remedy& remedy, const Branch& branch, const Usage& usage) {
  if (branch.family == otlp_family) return ottl_text(remedy, branch);
  if (remedy.signal == Signal::logs) return stage_text(remedy, branch);
  if (remedy.signal == Signal::profiles)
    return fmt::format("// In a {}:\n", named::profile_filter) +
           relabel_text("rule", branch.matchers);
  if (remedy.grouping) return aggregate_text(*remedy.grouping, branch, usage);
  return fmt::format("// At the end of each endpoint of {}:\n", named::sample_writer) +
         relabel_text("write_relabel_config", branch.matchers);
}

}  // namespace alloy::cost
