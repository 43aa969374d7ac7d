// Turns the lines of a classic histogram into one native histogram with custom buckets (NHCB).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "signals/metrics/native_histogram.h"
#include "wire/exposition.h"

namespace alloy::prometheus::scrape {

class ClassicHistogram {
 public:
  // Starts over with another histogram.
  void reset(std::string key);
  // Returns the text that distinguishes histograms of a family: their name and labels without `le`,
  // as they are in the body. Empty if nothing has been added.
  const std::string& key() const { return key_; }
  bool empty() const { return key_.empty(); }

  // If two buckets have the same boundary, the first one counts.
  void add_bucket(double upper_bound, double count) {
    buckets_.push_back({upper_bound, count, buckets_.size()});
  }
  void set_sum(double sum) { sum_ = sum; }
  void set_count(double count) { count_ = count; }

  // Returns nothing if the counts fall from bucket to bucket or don't agree with the total.
  std::optional<NativeHistogram> convert() const;

  // Further data about the histogram. Its texts are views into the scraped body.
  std::string_view family;
  uint64_t group = 0;                   // The hash that StartTimes groups the lines by.
  std::vector<wire::RawLabel> labels;   // The histogram's labels, without `le`.
  std::optional<int64_t> timestamp_ms;  // The timestamp of the last line.
  std::vector<wire::RawExemplar> exemplars;

 private:
  struct Bucket {
    double upper_bound = 0;
    double count = 0;
    size_t place = 0;
  };

  std::string key_;
  std::vector<Bucket> buckets_;
  std::optional<double> sum_;
  std::optional<double> count_;
};

}  // namespace alloy::prometheus::scrape
