// Writes the lines of Prometheus' text format and of OpenMetrics, for all pages of metrics.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/metrics.h"

namespace alloy::exposition {

enum class Dialect : unsigned char { prometheus, open_metrics };

// Says what becomes of a name with characters that Prometheus 2 doesn't allow.
enum class OddNames : unsigned char { kept, escaped, quoted };
enum class NameOf : unsigned char { metric, label };

// Replaces each character that Prometheus 2 doesn't allow in such a name with an underscore.
std::string escape_name(std::string_view name, NameOf what);
std::string written_name(std::string_view name, NameOf what, OddNames odd_names);
// Returns the text escaped for use between double quotes.
std::string escaped_value(std::string_view text);

std::string_view type_name(MetricType type);

struct FamilyHead {
  std::string_view name;
  std::optional<std::string_view> help;
  std::string_view type;  // The type is "counter", for example, or empty if it is unknown.
};
// Appends the lines HELP and TYPE.
void append_head(std::string& out, FamilyHead head, Dialect dialect = Dialect::prometheus,
                 OddNames odd_names = OddNames::kept);

// The following functions expect names that are already escaped or quoted.

// Appends `name="value"`.
void append_label(std::string& out, std::string_view name, std::string_view value);
// Appends `name="value"` to a list of labels, after a comma unless the list is empty.
void add_label(std::string& labels, std::string_view name, std::string_view value);
// Appends the part of a sample's line that comes before its value.
void append_series(std::string& out, std::string_view name, std::string_view labels);

}  // namespace alloy::exposition
