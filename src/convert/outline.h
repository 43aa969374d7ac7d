// Checks the keys of those maps of a source that no schema of ours describes, so that nothing is
// passed over in silence.
#pragma once

#include <span>
#include <string_view>

#include "convert/convert.h"
#include "convert/source_fields.h"

namespace alloy::convert {

// Describes the YAML maps at one path. Each list of keys is separated by spaces.
struct Outline {
  std::string_view path;           // Keys, and "*" for list items: "metrics/configs/*".
  std::string_view type;           // The type's name in the other program's errors.
  std::string_view keys;           // Keys that are converted or reported elsewhere; "*" allows all.
  std::string_view left_out = {};  // Valid keys that aren't converted, with a warning.
};

// An unknown key is an error, but only a warning if the configuration is converted in order to run,
// because it may already be in production.
void check_outlines(const YamlNode& root, std::span<const Outline> outlines, Purpose purpose,
                    SourceReader& reader, Diagnostics& diagnostics);

// Reports an error, or only a warning if the configuration is to run.
void report_error(size_t line, std::string what, Purpose purpose, SourceReader& reader,
                  Diagnostics& diagnostics);

}  // namespace alloy::convert
