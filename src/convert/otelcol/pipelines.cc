#include "convert/otelcol/pipelines.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"

namespace alloy::convert::otelcol {
namespace {

std::vector<std::string> ids_of(const YamlNode& pipeline, std::string_view key) {
  std::vector<std::string> ids;
  if (const YamlNode* list = pipeline.find(key))
    for (const YamlNode& item : list->items) ids.push_back(item.text);
  return ids;
}

}  // namespace

std::string_view type_of(std::string_view id) { return id.substr(0, id.find('/')); }

std::string_view name_of(std::string_view id) {
  const size_t slash = id.find('/');
  return slash == std::string_view::npos ? std::string_view() : id.substr(slash + 1);
}

bool Pipeline::is_processor(std::string_view id) const { return contains(processors, id); }

std::span<const std::string> Pipeline::next(std::string_view id) const {
  size_t next = 0;
  const auto processor = std::ranges::find(processors, id);
  if (processor != processors.end())
    next = static_cast<size_t>(processor - processors.begin()) + 1;
  else if (!contains(receivers, id))
    return {};
  if (next < processors.size()) return std::span(processors).subspan(next, 1);
  return exporters;
}

std::vector<std::string> PipelineGroup::all(Ids ids) const {
  std::vector<std::string> merged;
  for (const Pipeline& pipeline : pipelines)
    for (const std::string& id : pipeline.*ids)
      if (!contains(merged, id)) merged.push_back(id);
  return merged;
}

Result<std::vector<PipelineGroup>> read_pipelines(const YamlNode& pipelines, Wiring wiring) {
  std::map<std::string, PipelineGroup, std::less<>> groups;
  for (const YamlMember& member : pipelines.members) {
    const std::string_view signal = type_of(member.key);
    const auto known = std::ranges::find(signal_names, signal);
    if (known == signal_names.end())
      return fail(fmt::format("line {}: unknown pipeline type {}", member.line, quote(signal)),
                  ErrorKind::invalid);
    const std::string name(wiring == Wiring::by_name ? name_of(member.key) : member.key);
    PipelineGroup& group = groups[name];
    group.name = name;
    group.pipelines[static_cast<size_t>(known - signal_names.begin())] = {
        .id = member.key,
        .receivers = ids_of(member.value, "receivers"),
        .processors = ids_of(member.value, "processors"),
        .exporters = ids_of(member.value, "exporters")};
  }
  std::vector<PipelineGroup> sorted;
  for (auto& [name, group] : groups) sorted.push_back(std::move(group));
  return sorted;
}

}  // namespace alloy::convert::otelcol
