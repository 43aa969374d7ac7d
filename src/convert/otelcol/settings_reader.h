// Reads the settings of an OpenTelemetry component that have been put into the shape of ours.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "convert/diagnostics.h"
#include "convert/otelcol/pipelines.h"
#include "convert/settings.h"
#include "convert/source_fields.h"

namespace alloy::convert::otelcol {

// Returns the handler for an extension, such as "otelcol.auth.basic.default.handler", or an empty
// text if it isn't in use.
using FindHandler = std::function<std::string(std::string_view id)>;

// Returns the list that a text with commas stands for.
YamlNode split_at_commas(const YamlNode& text);

// Returns the node as a map of strings. Headers may be a list of names and values, and a reference
// may have turned a string such as "[abc]" into a list or map.
YamlNode as_map_of_texts(const YamlNode& node);

// Reads reshaped settings into a draft. Errors go to the reader, with the component's name.
class SettingsReader {
 public:
  // Settings that the Collector knows and we don't are warnings. With the Collector's own wiring,
  // those that protect or select data are errors, because nobody reads the result before it runs.
  SettingsReader(SourceReader& reader, Diagnostics& diagnostics, std::string_view component,
                 FindHandler find_handler, Wiring wiring = Wiring::by_name,
                 UsedLines* used = nullptr)
      : reader_(reader),
        diagnostics_(diagnostics),
        component_(component),
        wiring_(wiring),
        used_(used),
        find_handler_(std::move(find_handler)) {}

  void read(const YamlNode& map, const Schema& schema, Draft& into) const;

 private:
  void read_member(const YamlMember& member, const Schema& schema, Draft& into) const;
  void read_field(const YamlMember& member, const Field& field, Draft& into) const;
  void read_section(YamlNode map, const Field& field, Draft& into) const;
  void report_missing(const YamlMember& member) const;
  void read_attribute(const YamlMember& member, const Field& field, Draft& into) const;
  void read_empty_guard(const YamlMember& member, const Field& field, Draft& into) const;
  void read_blocks(const YamlNode& list, const Field& field, Draft& into) const;

  SourceReader& reader_;
  Diagnostics& diagnostics_;
  std::string_view component_;
  Wiring wiring_;
  UsedLines* used_;
  FindHandler find_handler_;
};

}  // namespace alloy::convert::otelcol
