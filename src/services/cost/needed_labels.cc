#include "services/cost/needed_labels.h"

#include <algorithm>

#include "base/contains.h"
#include "component/components_within.h"
#include "services/cost/usage.h"
#include "signals/relabel.h"
#include "values/capsule.h"

namespace alloy::cost {
namespace {

// A word that goes on behind a dot is another name, as "pod" in "k8s.pod.name".
bool mentions_label(std::string_view text, std::string_view label) {
  const auto is_in_word = [&](size_t place) {
    const char c = place < text.size() ? text[place] : ' ';
    return (c >= '0' && c <= '9') || is_legacy_label_name({&c, 1});
  };
  for (size_t begin = text.find(label); begin < text.size(); begin = text.find(label, begin + 1)) {
    const size_t end = begin + label.size();
    const bool goes_on = is_in_word(text.substr(end).starts_with('.') ? end + 1 : end);
    if (!is_in_word(begin - 1) && !goes_on) return true;
  }
  return false;
}

std::string_view text_argument(const Object& block, std::string_view name) {
  const Value* value = block.find(name);
  return value != nullptr && value->is_string() ? value->as_string() : std::string_view();
}

}  // namespace

NeededLabels::NeededLabels(std::span<const ComponentDirectory* const> directories, Signal signal) {
  for (const ComponentDirectory* directory : directories) add_components(*directory, signal);
}

void NeededLabels::add_components(const ComponentDirectory& directory, Signal signal) {
  for (const ComponentInfo& info : components_within(directory, "")) {
    const std::string_view family = std::string_view(info.name).substr(0, info.name.find('.'));
    const bool has_other_signal = contains(usual_families, family) && family != otlp_family &&
                                  family != usual_families[static_cast<size_t>(signal)];
    if (has_other_signal || info.role == Role::source || info.role == Role::other) continue;
    const auto values = directory.values_of(info.global_id());
    if (!values) continue;
    Reader& reader = readers_.emplace_back(Reader{info.global_id()});
    add_argument("", values->arguments, reader);
    if (!values->exports.is_object()) continue;
    for (const auto& [name, value] : values->exports.as_object()->members())
      if (value.is_capsule()) reader.inputs.push_back(value.as_capsule());
  }
}

// Receivers are compared as values, so it doesn't matter through which modules they were passed.
void NeededLabels::keep_those_behind(std::string_view id) {
  const auto first = std::ranges::find(readers_, id, &Reader::id);
  std::vector<CapsulePointer> open;
  if (first != readers_.end()) open = first->outputs;
  while (!open.empty()) {
    const CapsulePointer output = std::move(open.back());
    open.pop_back();
    const auto is_output = [&](const CapsulePointer& input) { return input->equals(*output); };
    for (Reader& reader : readers_) {
      if (reader.is_reached || std::ranges::none_of(reader.inputs, is_output)) continue;
      reader.is_reached = true;
      open.insert(open.end(), reader.outputs.begin(), reader.outputs.end());
    }
  }
  std::erase_if(readers_, [](const Reader& reader) { return !reader.is_reached; });
  for (Reader& reader : readers_) reader.added.clear();
}

void NeededLabels::add_argument(std::string_view name, const Value& value, Reader& reader) {
  // These arguments name no labels, or only labels that are copied from targets or removed.
  constexpr std::array<std::string_view, 5> unread = {"targets", "without", "url", "headers",
                                                      "basic_auth"};
  if (contains(unread, name)) return;
  if (name == "external_labels" && value.is_object()) {
    for (const auto& [key, member] : value.as_object()->members()) reader.added.insert(key);
    return;
  }
  if (value.is_capsule()) reader.outputs.push_back(value.as_capsule());
  if (value.is_string() && !value.as_string().empty()) {
    reader.texts += value.as_string() + '\n';
    if (name.contains("label")) named_.insert(value.as_string());
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    add_argument(name, value.as_array()->at(i), reader);
  if (!value.is_object()) return;
  const Object& block = *value.as_object();
  const std::string_view action = text_argument(block, "action");
  if (action == name_of(RelabelAction::labelmap)) {
    if (auto pattern = RegularExpression::create(text_argument(block, "regex")))
      reader.patterns.push_back(*std::move(pattern));
  }
  // The keys of a map of texts may be labels too.
  const bool may_be_map = std::ranges::all_of(block.members(), [](const Object::Member& member) {
    return member.value.is_string() || member.value.is_null();
  });
  for (const auto& [key, member] : block.members()) {
    if (may_be_map) reader.texts += key + '\n';
    // A relabelling rule's regex and replacement concern values, or labels that are removed.
    const bool is_about_values =
        block.find("source_labels") != nullptr && (key == "regex" || key == "replacement");
    // The default `cluster_label` of endpoints and budgets is unused without a `replica_label`.
    if (key == "cluster_label" && text_argument(block, key) == "cluster" &&
        text_argument(block, "replica_label").empty())
      continue;
    if (!is_about_values && (key != "target_label" || action != name_of(RelabelAction::replace)))
      add_argument(key, member, reader);
  }
}

std::string_view NeededLabels::by_whom(std::string_view label) {
  for (const std::string_view prefix : {resource_prefix, event_prefix})
    if (label.starts_with(prefix)) label.remove_prefix(prefix.size());
  const auto [answer, is_new] = answers_.try_emplace(std::string(label));
  if (!is_new) return answer->second;
  const auto reader = std::ranges::find_if(readers_, [&](const Reader& each) {
    return !has_time_for(1 + each.texts.size() / 100) || mentions_label(each.texts, label) ||
           each.added.contains(label) ||
           std::ranges::any_of(each.patterns, [&](const auto& one) { return one.matches(label); });
  });
  if (reader != readers_.end()) answer->second = reader->id;
  return answer->second;
}

}  // namespace alloy::cost
