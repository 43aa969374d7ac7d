// Finds the settings of a component that its conversion has neither used nor reported.
//
// Conversions move, copy and drop settings freely, but a value always keeps its line. So each value
// gets a line of its own while it is converted, and those that never arrive are left over.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "convert/diagnostics.h"
#include "convert/settings.h"

namespace alloy::convert::otelcol {

class SettingsAccount {
 public:
  explicit SettingsAccount(YamlNode settings);

  // Returns the settings to convert, which have numbers instead of their lines.
  const YamlNode& numbered() const { return settings_; }
  // Maps a synthetic line number back to the real line. A real line is returned unchanged.
  size_t line_of(size_t number) const;
  // Warns of each value that is neither used nor the subject of a message. A message about a map or
  // a list covers all of it, but one about the whole component covers nothing.
  void report_rest(std::string_view component, const UsedLines& used, const UsedLines& reported,
                   Diagnostics& diagnostics) const;

 private:
  void number(YamlNode& node);
  void number(size_t& line);

  YamlNode settings_;
  std::vector<size_t> lines_;
};

}  // namespace alloy::convert::otelcol
