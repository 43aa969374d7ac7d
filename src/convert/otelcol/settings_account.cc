#include "convert/otelcol/settings_account.h"

#include <fmt/format.h>

namespace alloy::convert::otelcol {
namespace {

// Synthetic line numbers begin here. No source is this long, so they can't collide with real lines.
constexpr size_t first_number = size_t{1} << 40;

struct RestReport {
  const SettingsAccount& account;
  std::string_view component;
  const UsedLines& used;
  const UsedLines& reported;
  Diagnostics& diagnostics;

  void descend(const YamlNode& node, const std::string& path) const {
    if (node.is_scalar()) {
      if (node.text.empty() || used.contains(node.line)) return;
      return diagnostics.add(Severity::warning,
                             fmt::format("{}: {} has no effect", component, path),
                             account.line_of(node.line));
    }
    for (size_t i = 0; i < node.items.size(); ++i)
      if (!reported.contains(node.items[i].line))
        descend(node.items[i], fmt::format("{}[{}]", path, i));
    for (const YamlMember& member : node.members)
      if (!reported.contains(member.line) && !reported.contains(member.value.line))
        descend(member.value, path.empty() ? member.key : fmt::format("{}.{}", path, member.key));
  }
};

}  // namespace

SettingsAccount::SettingsAccount(YamlNode settings) : settings_(std::move(settings)) {
  number(settings_);
}

void SettingsAccount::number(size_t& line) {
  lines_.push_back(line);
  line = first_number + lines_.size() - 1;
}

void SettingsAccount::number(YamlNode& node) {
  number(node.line);
  for (YamlNode& item : node.items) number(item);
  for (YamlMember& member : node.members) {
    number(member.line);
    number(member.value);
  }
}

size_t SettingsAccount::line_of(size_t number) const {
  return number < first_number ? number : lines_[number - first_number];
}

void SettingsAccount::report_rest(std::string_view component, const UsedLines& used,
                                  const UsedLines& reported, Diagnostics& diagnostics) const {
  const RestReport report{*this, component, used, reported, diagnostics};
  report.descend(settings_, settings_.is_scalar() ? "its value" : "");
}

}  // namespace alloy::convert::otelcol
