// Distributions as Datadog's agent sends them: how many values lie between powers of about 1.0156.
#pragma once

#include <cstdint>
#include <map>

#include "base/protobuf.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_datadog {

class Sketch {
 public:
  explicit Sketch(OutputBudget& budget) : budget_(budget) {}

  // Adds values that are spread evenly between the bounds.
  void add(double lower, double upper, uint64_t count);
  bool empty() const { return count_ == 0; }

  // Sets totals that are more precise than the buckets.
  void set_totals(uint64_t count, double sum) {
    count_ = count;
    sum_ = sum;
  }
  void set_min(double value) { min_ = value; }
  void set_max(double value) { max_ = value; }

  // Encodes a datadog.agentpayload.SketchPayload.Sketch.Dogsketch.
  ProtobufWriter message(int64_t unix_seconds) const;

  // These convert a value to its bucket's number, and that number to the bucket's start.
  static int key_of(double value);
  static double begin_of(int key);

 private:
  OutputBudget& budget_;
  std::map<int, uint64_t> buckets_;
  uint64_t count_ = 0;
  double sum_ = 0;
  double min_ = 0;
  double max_ = 0;
};

}  // namespace alloy::otelcol::exporter_datadog
