#include "convert/expanded_values.h"

#include "base/text.h"
#include "convert/agent/agent.h"
#include "convert/agent/substitution.h"
#include "convert/conversion_budget.h"
#include "convert/environment_text.h"
#include "convert/otelcol/value_parts.h"
#include "convert/source_file.h"
#include "text/saved_text.h"

namespace alloy::convert {
namespace {

using Replacements = std::vector<otelcol::Replacement>;

void add_external_labels(const YamlNode& node, ExpandedVariables& expanded) {
  for (const YamlMember& member : node.members) {
    add_external_labels(member.value, expanded);
    if (member.key != "external_labels") continue;
    for (const YamlMember& label : member.value.members)
      expand_environment(label.value.text, &expanded);
  }
}

void add_scalars(const YamlNode& node, const std::string& reference, Replacements& out) {
  if (node.is_scalar()) out.push_back({reference, node.text});
  for (const YamlNode& item : node.items) add_scalars(item, reference, out);
  for (const YamlMember& member : node.members) {
    if (!otelcol::may_name_setting(member.key)) out.push_back({reference, member.key});
    add_scalars(member.value, reference, out);
  }
}

// A value is put into the text before that is parsed, so it may be a list, a map, or have escapes.
void add_readings(const std::string& reference, const std::string& value, Replacements& out) {
  out.push_back({reference, std::string(trim(value))});
  for (const std::string& text : {value, '"' + value + '"', "'" + value + "'"})
    if (const auto parsed = read_source_file(text)) add_scalars(*parsed, reference, out);
}

// A comment may have the secret that a variable has replaced, so it doesn't count as shown.
std::string shown_anyway(std::string_view source, std::string_view converted) {
  std::string shown;
  for (const std::string_view line : split(source, '\n'))
    shown.append(line.substr(0, line.find('#'))) += '\n';
  for (const std::string_view line : split(converted, '\n'))
    if (!line.starts_with('\t')) shown.append(line) += '\n';
  return shown;
}

}  // namespace

otelcol::MergedSources find_expanded_values(std::string_view format, std::string_view source,
                                            const std::vector<std::string>& extra_arguments,
                                            std::string_view converted) {
  otelcol::MergedSources found;
  if (format != "static" && format != "prometheus") return found;
  const std::string written = decode_saved_text(source).text;
  // A text that exceeds this budget exceeds that of its conversion too, and so never runs.
  (void)under_conversion_budget(source.size(), [&] {
    ExpandedVariables expanded;
    const Result<std::string> text = agent::expands_environment(extra_arguments)
                                         ? agent::substitute(written, nullptr, &expanded)
                                         : written;
    if (const auto root = read_source_file(text.value_or(""))) add_external_labels(*root, expanded);
    for (const auto& [reference, value] : expanded)
      add_readings(reference, value, found.replacements);
    return true;
  });
  otelcol::add_elements_and_hosts(found.replacements);
  found.forget_values_in(shown_anyway(written, converted));
  return found;
}

}  // namespace alloy::convert
