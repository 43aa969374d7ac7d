// Converts the pipeline stages of Promtail to the stages of loki.process.
#pragma once

#include "convert/diagnostics.h"
#include "convert/pipeline.h"
#include "schema/byte_size.h"

namespace alloy::convert::promtail {

// Adds a component's stage for each stage in the list. Promtail is lenient about stages, so
// errors become diagnostics, and settings that it ignores become warnings. The schema is that of
// loki.process.
void convert_stages(const YamlNode& stages, const Schema& process, Diagnostics& diagnostics,
                    Draft& into);

// A size as Loki spells it: 1024, 1k, 1KB and 1kb are the same.
Result<ByteSize> read_size(std::string_view text);

}  // namespace alloy::convert::promtail
