// Configurations of other programs as ours.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "convert/diagnostics.h"
#include "convert/draft.h"

namespace alloy::convert {

// The use of the result. `alloy convert` prints the same text as Grafana Alloy's, while a
// configuration that runs at once can be connected better.
enum class Purpose : unsigned char { text, run };

// Maps a name such as "receiver/otlp: http: auth" to the digests of the texts that last had it.
using KnownGuards = std::map<std::string, std::string>;

struct Input {
  std::string text;
  std::vector<std::string> extra_arguments;  // The other program's command line.
  Catalogue catalogue;  // The components and blocks that the result may contain.
  Purpose purpose = Purpose::text;
  // A program that runs the result has the guards of its last load here. A server is then shut if
  // the text may be cut off before its guard, or if the environment lacks its credential.
  std::optional<KnownGuards> former_guards = {};
};

struct Conversion {
  std::string text;  // Empty if there is nothing to write.
  Diagnostics diagnostics;
  KnownGuards guards = {};  // They are the `former_guards` of the next load.
};

// Converts from the format of the name ("prometheus", "promtail", …); one that is not known is a
// critical diagnostic.
Conversion convert(std::string_view format, const Input& input);

// For converters.
// A critical diagnostic if there are any arguments.
std::optional<Conversion> refuse_extra_arguments(const Input& input, std::string_view format);
// Writes the components, and looks for such of the same id.
void finish(std::vector<Component> components, Catalogue catalogue, Conversion& result);

}  // namespace alloy::convert
