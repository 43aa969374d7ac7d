// Converts configurations of Promtail.
#pragma once

#include <string>
#include <vector>

#include "convert/convert.h"
#include "convert/source_fields.h"

namespace alloy::convert::promtail {

Conversion convert(const Input& input);

// A Promtail configuration inside another one. convert_part() adds its components, with `label` in
// front of their labels. Errors go to the reader.
struct Part {
  const YamlNode& root;
  std::string label;  // The labels' prefix, such as "logs_shop".
  Catalogue catalogue;
  Purpose purpose = Purpose::text;
};
void convert_part(const Part& part, SourceReader& reader, Diagnostics& diagnostics,
                  std::vector<Component>& components);

}  // namespace alloy::convert::promtail
