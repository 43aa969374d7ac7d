// Sums and differences of data points of one series.
#pragma once

#include "signals/otlp/messages.h"

namespace alloy::otlp {

// Adds what another point counted. False if that is impossible, because the buckets of a histogram
// have other bounds; then nothing has changed.
bool add_to(NumberDataPoint& into, const NumberDataPoint& added, Scratch& scratch);
bool add_to(HistogramDataPoint& into, const HistogramDataPoint& added, Scratch& scratch);
// The result has the coarser scale of the two, or an even coarser one to fit `buckets_max`.
bool add_to(ExponentialHistogramDataPoint& into, const ExponentialHistogramDataPoint& added,
            Scratch& scratch, int64_t buckets_max = 100'000);
// Joins buckets until the point has this scale. A point that is coarser already stays as it is.
void coarsen(ExponentialHistogramDataPoint& point, int32_t scale, Scratch& scratch);
// Leaves out empty buckets at both ends, and coarsens the point until it has few enough.
void limit_buckets(ExponentialHistogramDataPoint& point, int64_t buckets_max, Scratch& scratch);

// Subtracts the values of an earlier point of the series. Returns false if they are larger or have
// other buckets, which means that the series was reset. The minimum and maximum are lost.
bool subtract_from(NumberDataPoint& from, const NumberDataPoint& earlier);
bool subtract_from(HistogramDataPoint& from, const HistogramDataPoint& earlier);
bool subtract_from(ExponentialHistogramDataPoint& from,
                   const ExponentialHistogramDataPoint& earlier);
bool subtract_from(SummaryDataPoint& from, const SummaryDataPoint& earlier);

}  // namespace alloy::otlp
