// Holds back the parts of a pushed classic histogram until all those of one scrape have arrived.
//
// The shards of a sender deliver them in different requests. The table gets a scrape whole or not
// at all, so whatever it decides, it decides alike for all buckets. Leaving a scrape out loses
// nothing, because the next one contains its counts.
#pragma once

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

#include "components/prometheus/aggregate/records.h"

namespace alloy::prometheus::aggregate {

// Input numbers begin at 1, and are reused.
using InputNumber = uint32_t;

class Gathering {
 public:
  struct Released {
    InputNumber input = 0;
    Replica replica = 0;
    Reading sample;
  };
  // A histogram with samples that are held back.
  struct Pending {
    InputNumber input = 0;  // One of the histogram's parts.
    int64_t oldest_ms = 0;
    uint32_t arrived_s = 0;  // When the histogram's newest scrape began to arrive.
  };

  // The parts of one histogram have the same id. It is 0 for an input that needn't wait for others.
  void set_id(InputNumber input, uint64_t id);
  uint64_t id_of(InputNumber input) const { return input < ids_.size() ? ids_[input] : 0; }
  bool knows(uint64_t id) const { return histograms_.contains(id); }
  // Tells whether the other parts of its histogram wait for the input.
  bool is_member(InputNumber input) const;
  // Returns the known series of the classic histogram that the input belongs to.
  std::span<const InputNumber> parts_with(InputNumber input) const {
    const auto found = histograms_.find(id_of(input));
    return found != histograms_.end() ? found->second.parts : std::span<const InputNumber>();
  }
  // Adds a series of a classic histogram from the saved state, which lists all its series.
  void adopt(InputNumber input, uint64_t id);
  // Drops the input's samples, and waits for it no longer.
  void remove(InputNumber input);

  // Returns false if the sample needn't wait. `parts_min` tracks the size of the smallest histogram
  // in the input's result. A new histogram waits for that many parts.
  bool hold(InputNumber input, const Reading& sample, Replica replica, const Timing& timing,
            uint32_t& parts_min);
  // Releases the scrapes that are complete, and drops those older than the last counted sample.
  std::vector<Pending> review(uint32_t now_s,
                              const std::function<int64_t(InputNumber)>& counted_until_ms);
  // Stops waiting for unknown series of the chosen histograms, before a handover or a stop.
  void hurry(const std::function<bool(InputNumber)>& is_chosen);
  // Returns when the newest scrape of the input's histogram began to arrive, or 0 if none waits.
  uint32_t arrived_s(InputNumber input) const;
  void postpone(uint32_t pause_s, uint32_t now_s);
  // The caller counts these samples in order, and clears them.
  std::vector<Released>& released() { return released_; }

 private:
  struct Held {
    InputNumber input = 0;
    bool is_first = false;
    bool is_start = false;
    double value = 0;
  };
  struct Scrape {
    uint32_t arrived_s = 0;
    std::vector<Held> samples;  // The samples are sorted by input number.
  };
  using Scrapes = std::map<std::pair<Replica, int64_t>, Scrape>;
  struct Histogram {
    std::vector<InputNumber> parts;  // Sorted by input number.
    Scrapes scrapes;
    uint32_t known_from_s = 0;  // New series may join until then; 0 afterwards.
    uint32_t arrived_s = 0;
    uint32_t expected_parts = 0;
    int64_t waited_ms = 0;  // How long scrapes have kept coming since the last complete one.
    uint8_t failures = 0;   // How many times in a row no scrape was complete in time.
    // After too many failures: how many samples in a row had the same timestamp, and which one.
    uint32_t agreeing = 0;
    int64_t agreed_ms = never;
    bool is_proven = false;  // The last complete scrape had values.
  };

  static bool join(Histogram& histogram, InputNumber input);
  void note_new_scrape(Histogram& histogram, uint32_t now_s, const Timing& timing);
  void release_all(Histogram& histogram);
  void release_complete(Histogram& histogram);
  void release(Histogram& histogram, Scrapes::iterator scrape);
  void pass_on(const Scrapes::value_type& scrape, const Held& held);
  void leave(Histogram& histogram, InputNumber input);
  Scrapes::iterator drop(Histogram& histogram, Scrapes::iterator scrape);

  std::vector<uint64_t> ids_;  // Indexed by input number.
  std::unordered_map<uint64_t, Histogram> histograms_;
  std::vector<Released> released_;
  size_t held_bytes_ = 0;
};

}  // namespace alloy::prometheus::aggregate
