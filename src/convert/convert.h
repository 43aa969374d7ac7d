// Converts the configurations of other programs to our language.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "convert/diagnostics.h"
#include "convert/draft.h"

namespace alloy::convert {

// Says how the result is used. `alloy convert` must print the same text as Grafana Alloy, while a
// configuration that runs directly can be wired better.
enum class Purpose : unsigned char { text, run };

// Maps a guard (a setting that protects a server, such as "receiver/otlp: http: auth") to the
// digests of the texts that last had it.
using KnownGuards = std::map<std::string, std::string>;

struct Input {
  std::string text;
  std::vector<std::string> extra_arguments;  // The other program's command line.
  Catalogue catalogue;  // The components and blocks that the result may contain.
  Purpose purpose = Purpose::text;
  // The access settings of the last load, set if the result is to run. A server is then disabled if
  // the text may be truncated before such a setting, or if the environment lacks its credential.
  std::optional<KnownGuards> former_guards = {};
};

struct Conversion {
  std::string text;  // The converted configuration; empty if there is nothing to write.
  Diagnostics diagnostics;
  KnownGuards guards = {};  // Pass these as `former_guards` to the next load.
};

// Converts from the named format ("prometheus", "promtail", …). An unknown format gives a critical
// diagnostic.
Conversion convert(std::string_view format, const Input& input);

// Returns a critical diagnostic if there are extra arguments; for converters that take none.
std::optional<Conversion> refuse_extra_arguments(const Input& input, std::string_view format);
// Writes the components into the result, and reports duplicate ids.
void finish(std::vector<Component> components, Catalogue catalogue, Conversion& result);

}  // namespace alloy::convert
