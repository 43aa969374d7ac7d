// The HTTP client settings that all sources share with Prometheus.
#pragma once

#include "convert/diagnostics.h"
#include "convert/draft.h"
#include "convert/source_fields.h"

namespace alloy::convert {

// The entry for a SourceMap's renames that skips `http_headers`, which is converted separately.
inline constexpr Rename http_headers_elsewhere = {"http_headers", ""};

// Normalises the settings as Prometheus does: a bearer token becomes an authorization, an
// authorization gets a type, and oauth2 gets TLS settings. `map` is the settings' source.
void settle_http_client(const YamlNode& map, SourceReader& reader, Draft& into);

// Reports the HTTP client settings that have no counterpart.
void check_http_client(const YamlNode& map, Diagnostics& diagnostics);

}  // namespace alloy::convert
