// Converts the HTTP and gRPC servers of Promtail's targets.
#pragma once

#include "convert/convert.h"
#include "convert/diagnostics.h"
#include "convert/source_fields.h"

namespace alloy::convert::promtail {

// Adds the blocks http and grpc and what belongs to them; `server` may be null.
void convert_server(const YamlNode* server, SourceReader& reader, Diagnostics& diagnostics,
                    Draft& into);

// Checks the keys of Promtail's own `server`, for which this program has flags.
void check_own_server(const YamlNode& server, Purpose purpose, SourceReader& reader,
                      Diagnostics& diagnostics);

}  // namespace alloy::convert::promtail
