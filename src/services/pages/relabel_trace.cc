#include "services/pages/relabel_trace.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "values/capsule.h"

namespace alloy::pages {

RelabelTrace::RelabelTrace(const RelabelRules& rules, LabelNameRules names) : names_(names) {
  for (const RelabelRule& rule : rules.rules())
    rules_.push_back(std::make_shared<const RelabelRules>(std::vector{rule}));
}

std::optional<size_t> RelabelTrace::dropped_by(LabelBuilder& labels) const {
  // Relabelling in a pipeline has this limit too, and also drops the labels if they exceed it.
  constexpr size_t written_bytes_max = 256 << 20;
  size_t written_bytes = 0;
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (!rules_[i]->apply(labels, names_)) return i;
    written_bytes += labels.get(rules_[i]->rules().front().target_label).size();
    if (written_bytes > written_bytes_max) return i;
  }
  return std::nullopt;
}

RuleStep RelabelTrace::step(size_t rule, const LabelSet& labels) const {
  LabelBuilder builder;
  builder.reset(labels.labels());
  builder.erase_if([](const Label& label) { return label.value.empty(); });
  const LabelSet before = builder.build();
  const bool is_kept = rules_[rule]->apply(builder, names_);
  return {.is_dropped = !is_kept, .labels = is_kept ? builder.build() : before};
}

std::string describe_rule(const RelabelRule& rule) {
  using enum RelabelAction;
  const std::string source = fmt::format("{}", fmt::join(rule.source_labels, rule.separator));
  const std::string& regex = rule.regex.source();
  switch (rule.action) {
    case drop:
    case keep:
      return fmt::format("{} if {} matches {}", name_of(rule.action), source, regex);
    case dropequal:
    case keepequal:
      return fmt::format("{} if {} equals {}", name_of(rule.action), source, rule.target_label);
    case labeldrop:
    case labelkeep:
      return fmt::format("{} {}", name_of(rule.action), regex);
    case labelmap:
      return fmt::format("labelmap {} to {}", regex, rule.replacement);
    case hashmod:
      return fmt::format("{} = hash of {} modulo {}", rule.target_label, source, rule.modulus);
    case lowercase:
    case uppercase:
      return fmt::format("{} = {} of {}", rule.target_label, name_of(rule.action), source);
    case replace:
      break;
  }
  if (source.empty()) return fmt::format("{} = {}", rule.target_label, rule.replacement);
  return fmt::format("{} = {} where {} matches {}", rule.target_label, rule.replacement, source,
                     regex);
}

RelabelRulesPointer exported_rules(const Value& exports) {
  if (!exports.is_object()) return nullptr;
  const Value* rules = exports.as_object()->find("rules");
  if (rules == nullptr || !rules->is_capsule()) return nullptr;
  const Capsule* capsule = rules->as_capsule().get();
  if (const auto* handle = dynamic_cast<const Handle<const RelabelRules>*>(capsule))
    return handle->target();
  if (const auto* handle = dynamic_cast<const Handle<RelabelRules>*>(capsule))
    return handle->target();
  return nullptr;
}

}  // namespace alloy::pages
