// Converts the scrape configs of Promtail to log sources and their supporting components.
#pragma once

#include <string>
#include <vector>

#include "convert/convert.h"
#include "convert/diagnostics.h"
#include "convert/pipeline.h"

namespace alloy::convert::promtail {

// State that all scrape configs share.
struct Shared {
  std::vector<std::string> receivers;  // The receivers of the clients.
  Draft file_watch;                    // The settings of loki.source.file.
  std::string positions_file;
  std::string sync_period;  // If empty, this program's default period applies.
  YamlNode limits;          // Promtail's limits_config, or null.
  std::string label_prefix;
  Catalogue catalogue;
  Purpose purpose = Purpose::text;
};

void convert_scrape(const YamlNode& config, const Shared& shared, SourceReader& reader,
                    Diagnostics& diagnostics, std::vector<Component>& components);

}  // namespace alloy::convert::promtail
