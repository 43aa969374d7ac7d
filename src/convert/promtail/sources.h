// The sources of a Promtail scrape config: one entry for each kind of target.
#pragma once

#include <span>
#include <string_view>

#include "convert/diagnostics.h"
#include "convert/source_fields.h"

namespace alloy::convert::promtail {

// This decides how a source gets the relabel_configs.
enum class Relabelling : unsigned char {
  rules,     // The source gets them in its argument relabel_rules.
  receiver,  // The source forwards to a loki.relabel.
};

// Promtail's default for a field, where it differs from ours.
struct Otherwise {
  std::string_view name;
  std::string_view text;  // The default value; "{}" stands for an empty map.
};

struct Source {
  std::string_view field;      // The field in the scrape config, such as "syslog".
  std::string_view component;  // Our component, such as "loki.source.syslog".
  std::string_view type;       // The type's name in errors.
  Relabelling relabelling = Relabelling::rules;
  std::string_view block = {};  // The component's block that gets the fields.
  std::span<const Rename> renames = {};
  std::span<const Otherwise> otherwise = {};
  // Converts settings that differ in more than their names. `into` is the block or the component's
  // arguments.
  void (*adapt)(const YamlNode& config, SourceReader& reader, Diagnostics& diagnostics,
                Draft& into) = nullptr;
};

// Returns the kinds of source in the order in which they are written.
std::span<const Source> sources();

}  // namespace alloy::convert::promtail
