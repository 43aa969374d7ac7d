// Adds what controllers and the store of series know to the program's own metrics.
#pragma once

#include "app/reference_mask.h"
#include "runtime/controller.h"
#include "services/program_metrics.h"
#include "signals/series.h"

namespace alloy::app {

// `references` is null if no values have to be masked by their references.
void add_controller_metrics(const runtime::Controller& controller, const ReferenceMask* references,
                            ProgramMetrics& metrics);

void add_series_metrics(const SeriesStore& series, const Logger& logger, MetricRegistry& registry);

}  // namespace alloy::app
