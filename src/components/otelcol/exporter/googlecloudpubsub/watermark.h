// Determines the timestamp that a published message carries.
#pragma once

#include "base/clock.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_googlecloudpubsub {

// The earliest time of any item; `now` if none has one.
WallTime earliest_time_of(otlp::Signal signal, std::string_view encoded, WallTime now);

}  // namespace alloy::otelcol::exporter_googlecloudpubsub
