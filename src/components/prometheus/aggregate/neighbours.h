// Lists the aggregators of a program, so that results can follow their rule from one to another.
#pragma once

#include <vector>

#include "base/mutex.h"

namespace alloy::prometheus::aggregate {

class Aggregator;

struct Neighbours {
  Mutex mutex;  // Lock this mutex before an aggregator's mutex.
  std::vector<Aggregator*> all GUARDED_BY(mutex);
};

}  // namespace alloy::prometheus::aggregate
