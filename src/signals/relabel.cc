// Relabelling: validation, and the actions one by one.
#include "signals/relabel.h"

#include <algorithm>
#include <locale.h>
#include <wctype.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <re2/re2.h>

#include "base/reached_limits.h"
#include "base/text.h"
#include "signals/many_labels.h"

namespace alloy {

namespace {

// Labels are limited since each rule can double their size. No backend accepts one this large.
constexpr size_t label_bytes_max = 16 << 20;
// Written labels stay in memory until the last rule is done, so all rules share this limit.
constexpr size_t written_bytes_max = 256 << 20;
// Doubling up to those limits would take a tenth of a second for each series. So once a rule writes
// more than is usual, none may write more than a multiple of what the labels are at that moment.
constexpr size_t usual_written_bytes = 4 << 10;
constexpr size_t growth_factor_max = 32;
constexpr size_t overhead_bytes_per_label = 64;

bool is_name_start(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_name_byte(char c) { return is_name_start(c) || (c >= '0' && c <= '9'); }

bool has_reference(std::string_view text) { return text.contains('$'); }

bool is_utf8_label_name(std::string_view name) { return !name.empty() && is_utf8(name); }

// Tells whether the text is a legacy label name, in which references such as $1 may occur anywhere.
bool is_legacy_template(std::string_view text) {
  bool at_start = true;
  if (text.empty()) return false;
  while (!text.empty()) {
    if (text.front() == '$') {
      text.remove_prefix(1);
      const bool in_braces = text.starts_with('{');
      if (in_braces) text.remove_prefix(1);
      const auto end = std::ranges::find_if_not(text, is_name_byte);
      if (end == text.begin()) return false;
      text.remove_prefix(static_cast<size_t>(end - text.begin()));
      if (in_braces) {
        if (!text.starts_with('}')) return false;
        text.remove_prefix(1);
      }
    } else {
      if (at_start ? !is_name_start(text.front()) : !is_name_byte(text.front())) return false;
      text.remove_prefix(1);
    }
    at_start = false;
  }
  return true;
}

// The names of OpenTelemetry have dots, and Prometheus 3 takes them.
std::string without_dots(std::string text) {
  std::ranges::replace(text, '.', '_');
  return text;
}

bool needs_target(RelabelAction action) {
  using enum RelabelAction;
  return action == replace || action == hashmod || action == lowercase || action == uppercase ||
         action == keepequal || action == dropequal;
}

bool writes_text(const RelabelRule& rule) {
  using enum RelabelAction;
  return rule.action == replace || rule.action == labelmap || rule.action == lowercase ||
         rule.action == uppercase;
}

bool is_valid_target(const RelabelRule& rule) {
  if (rule.action == RelabelAction::replace && has_reference(rule.target_label)) {
    return is_legacy_template(rule.target_label);
  }
  return is_utf8_label_name(rule.target_label);
}

}  // namespace

bool is_legacy_label_name(std::string_view name) {
  return !name.empty() && is_name_start(name.front()) && std::ranges::all_of(name, is_name_byte);
}

std::string_view name_of(RelabelAction action) {
  return enum_names(RelabelAction{})[static_cast<size_t>(action)].name;
}

std::string enum_error(RelabelAction, std::string_view text) {
  return "unrecognized action type " + quote(text);
}

Result<> RelabelRule::validate() const {
  using enum RelabelAction;
  static const RelabelRule defaults;
  const std::string_view name = name_of(action);
  if (action == hashmod && modulus == 0) {
    return fail("relabel configuration for hashmod requires non-zero modulus");
  }
  if (needs_target(action)) {
    if (target_label.empty()) {
      return fail(
          fmt::format("relabel configuration for {} action requires 'target_label' value", name));
    }
    if (!is_valid_target(*this)) {
      return fail(
          fmt::format("{} is invalid 'target_label' for {} action", quote(target_label), name));
    }
  }
  if ((action == lowercase || action == uppercase || action == keepequal || action == dropequal) &&
      replacement != defaults.replacement) {
    return fail(fmt::format("'replacement' can not be set for {} action", name));
  }
  if (action == labelmap && !is_legacy_template(without_dots(replacement))) {
    return fail(fmt::format("{} is invalid 'replacement' for {} action", quote(replacement), name));
  }
  if ((action == keepequal || action == dropequal) &&
      (regex != defaults.regex || modulus != 0 || separator != defaults.separator)) {
    return fail(fmt::format(
        "{} action requires only 'source_labels' and 'target_label', and no other fields", name));
  }
  if ((action == labeldrop || action == labelkeep) &&
      (!source_labels.empty() || !target_label.empty() || modulus != 0 ||
       separator != defaults.separator || replacement != defaults.replacement)) {
    return fail(fmt::format("{} action requires only 'regex', and no other fields", name));
  }
  return {};
}

// The parts of the rules that can be prepared before the first label set arrives.
struct RelabelRules::Compiled {
  explicit Compiled(const RelabelRule& rule)
      : target(rule.target_label, rule.regex.expression()),
        replacement(rule.replacement, rule.regex.expression()),
        is_default_regex(rule.regex.source() == "(.*)"),
        groups_needed(
            static_cast<size_t>(std::max(target.group_max(), replacement.group_max()) + 1)) {}

  Template target;
  Template replacement;
  bool is_default_regex;
  size_t groups_needed;
  size_t bytes_max = label_bytes_max;
};

RelabelRules::RelabelRules(std::vector<RelabelRule> rules) : rules_(std::move(rules)) {
  compiled_.reserve(rules_.size());
  for (const RelabelRule& rule : rules_) compiled_.emplace_back(rule);
  const auto writers = static_cast<size_t>(std::ranges::count_if(rules_, writes_text));
  for (size_t i = 0; i < rules_.size(); ++i)
    if (writes_text(rules_[i]))
      compiled_[i].bytes_max = std::min(label_bytes_max, written_bytes_max / writers);
}

RelabelRules::~RelabelRules() = default;

namespace {

// Returns the most bytes that `labelmap` can add; it may double the labels and lengthen names.
size_t mapped_bytes(const RelabelRule& rule, const LabelBuilder& labels) {
  const auto copies = static_cast<size_t>(std::ranges::count(rule.replacement, '$'));
  size_t bytes = 0;
  for (const Label& label : labels.labels())
    bytes += label.name.size() * copies + rule.replacement.size() + label.value.size() +
             overhead_bytes_per_label;
  return bytes;
}

// Returns the most bytes that the rule can write. A usual amount is only estimated.
size_t written_bytes(const RelabelRule& rule, std::string_view value, const LabelBuilder& labels) {
  if (rule.action == RelabelAction::labelmap) return mapped_bytes(rule, labels);
  const size_t copies_max = rule.replacement.size() + rule.target_label.size() + 1;
  if (value.size() * copies_max <= usual_written_bytes) return value.size();
  const size_t copies =
      std::ranges::count(rule.replacement, '$') + std::ranges::count(rule.target_label, '$');
  return value.size() * std::max<size_t>(copies, 1);
}

size_t size_of(const LabelBuilder& labels) {
  size_t bytes = 0;
  for (const Label& label : labels.labels())
    bytes += label.name.size() + label.value.size() + overhead_bytes_per_label;
  return bytes;
}

void note_too_long(const RelabelRule& rule) {
  ReachedLimits::note(
      ReachedLimits::Kind::relabel_too_long,
      "a relabelling rule drops a target, series or line, because the rules multiply its labels, "
      "or these would exceed 16 MiB",
      {{"action", name_of(rule.action)},
       {"source_labels", fmt::format("{}", fmt::join(rule.source_labels, ","))},
       {"regex", rule.regex.source()},
       {"target_label", rule.target_label}});
}

// The values of the source labels, joined. Without a copy where there is only one.
std::string_view source_value(const RelabelRule& rule, const LabelBuilder& labels,
                              std::string& buffer) {
  if (rule.source_labels.empty()) return {};
  if (rule.source_labels.size() == 1) return labels.get(rule.source_labels.front());
  buffer.clear();
  for (const std::string& name : rule.source_labels) {
    if (&name != &rule.source_labels.front()) buffer += rule.separator;
    buffer += labels.get(name);
    if (buffer.size() > label_bytes_max) break;
  }
  return buffer;
}

bool matches(const RelabelRule& rule, bool is_default_regex, std::string_view text) {
  return is_default_regex || rule.regex.matches(text);
}

// The lower 64 bits of the MD5 sum, as Prometheus takes them.
uint64_t md5_tail(std::string_view text) {
  unsigned char sum[EVP_MAX_MD_SIZE] = {};
  unsigned int size = 0;
  ASSERT(EVP_Digest(text.data(), text.size(), sum, &size, EVP_md5(), nullptr) == 1);
  uint64_t value = 0;
  for (size_t i = 8; i < 16; ++i) value = value << 8 | sum[i];
  return value;
}

// Returns glibc's built-in C.UTF-8 locale, which has Unicode's character properties.
locale_t unicode() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  ASSERT(locale != nullptr);
  return locale;
}

std::string change_case(std::string_view text, bool to_lower) {
  std::string out;
  while (!text.empty()) {
    const std::string_view before = text;
    char32_t point = next_code_point(text);
    if (point < 0x80) {
      if (to_lower && point >= 'A' && point <= 'Z') point += 32;
      if (!to_lower && point >= 'a' && point <= 'z') point -= 32;
      out += static_cast<char>(point);
    } else {
      const auto wide = static_cast<wint_t>(point);
      const auto changed = static_cast<char32_t>(to_lower ? towlower_l(wide, unicode())
                                                          : towupper_l(wide, unicode()));
      if (changed == point) {
        out += before.substr(0, before.size() - text.size());
      } else {
        append_utf8(out, changed);
      }
    }
  }
  return out;
}

}  // namespace

// The state of one label set on its way through the rules.
struct RelabelRules::Pass {
  std::string buffer;
  size_t grown_bytes_max = 0;

  bool allows_growth(const RelabelRule& rule, size_t bytes, const LabelBuilder& labels) {
    if (bytes <= usual_written_bytes || !writes_text(rule)) return true;
    if (grown_bytes_max == 0)
      grown_bytes_max = growth_factor_max * std::max(size_of(labels), usual_written_bytes);
    return bytes <= grown_bytes_max;
  }
};

bool RelabelRules::apply(LabelBuilder& labels, LabelNameRules names) const {
  Pass pass;
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (!apply(rules_[i], compiled_[i], labels, names, pass)) return false;
  }
  return true;
}

bool RelabelRules::apply(LabelBuilder& labels, std::vector<Step>& steps) const {
  Pass pass;
  steps.clear();
  for (size_t i = 0; i < rules_.size(); ++i) {
    const std::vector<Label> before(labels.labels().begin(), labels.labels().end());
    const bool kept = apply(rules_[i], compiled_[i], labels, LabelNameRules::legacy, pass);
    steps.push_back({.rule = i,
                     .changed = kept && !std::ranges::equal(before, labels.labels()),
                     .dropped = !kept});
    if (!kept) return false;
  }
  return true;
}

bool RelabelRules::apply(const RelabelRule& rule, const Compiled& compiled, LabelBuilder& labels,
                         LabelNameRules names, Pass& pass) {
  using enum RelabelAction;
  const std::string_view value = source_value(rule, labels, pass.buffer);
  const size_t bytes = written_bytes(rule, value, labels);
  if (bytes > compiled.bytes_max || !pass.allows_growth(rule, bytes, labels)) [[unlikely]] {
    note_too_long(rule);
    return false;
  }
  switch (rule.action) {
    case drop:
      return !matches(rule, compiled.is_default_regex, value);
    case keep:
      return matches(rule, compiled.is_default_regex, value);
    case dropequal:
      return labels.get(rule.target_label) != value;
    case keepequal:
      return labels.get(rule.target_label) == value;
    case replace:
      replace_label(rule, compiled, value, labels, names);
      break;
    case lowercase:
    case uppercase:
      labels.set(labels.keep(rule.target_label),
                 labels.keep(change_case(value, rule.action == lowercase)));
      break;
    case hashmod:
      labels.set(labels.keep(rule.target_label),
                 labels.keep(fmt::format("{}", md5_tail(value) % rule.modulus)));
      break;
    case labelmap:
      map_labels(rule, compiled, labels);
      break;
    case labeldrop:
      labels.erase_if([&](const Label& label) { return rule.regex.matches(label.name); });
      break;
    case labelkeep:
      labels.erase_if([&](const Label& label) { return !rule.regex.matches(label.name); });
      break;
  }
  return true;
}

void RelabelRules::replace_label(const RelabelRule& rule, const Compiled& compiled,
                                 std::string_view value, LabelBuilder& labels,
                                 LabelNameRules names) {
  std::vector<std::string_view> groups(compiled.groups_needed);
  if (compiled.is_default_regex) {
    std::ranges::fill(groups, value);
  } else if (!rule.regex.match(value, groups)) {
    return;
  }
  std::string target;
  compiled.target.expand(groups, target);
  const bool is_valid =
      names == LabelNameRules::legacy ? is_legacy_label_name(target) : is_utf8_label_name(target);
  if (!is_valid) return;
  std::string result;
  compiled.replacement.expand(groups, result);
  labels.set(labels.keep(target), labels.keep(result));
}

void RelabelRules::map_labels(const RelabelRule& rule, const Compiled& compiled,
                              LabelBuilder& labels) {
  std::vector<Label> mapped;
  std::vector<std::string_view> groups(compiled.groups_needed);
  for (const Label& label : labels.labels()) {
    if (!rule.regex.match(label.name, groups)) continue;
    std::string name;
    compiled.replacement.expand(groups, name);
    // A pattern without a group makes an empty name; a label without a name is dropped.
    if (!name.empty()) mapped.push_back({labels.keep(name), label.value});
  }
  set_all(labels, std::move(mapped));
}

}  // namespace alloy
