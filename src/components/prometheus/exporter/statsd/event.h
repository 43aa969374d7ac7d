// The measurements that a program sent.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace alloy::prometheus::exporter_statsd {

enum class EventType : unsigned char { counter, gauge, observer };

constexpr std::string_view event_type_name(EventType type) {
  return type == EventType::counter ? "counter" : type == EventType::gauge ? "gauge" : "observer";
}

using EventLabels = std::map<std::string, std::string>;

struct Measurement {
  double value = 0;
  bool is_relative = false;  // The value is added to the gauge.
  uint32_t times = 1;        // A sampled timer value counts this many times.
};

// The measurements of one type in a line. They share its name and labels, which may be long.
struct Event {
  EventType type = EventType::counter;
  std::string name;
  EventLabels labels;
  std::vector<Measurement> measurements = {};
  double count = 0;  // The sum of the measurements' `times`.
};

using Events = std::vector<Event>;

// Letters, digits and underscores stay, everything else becomes an underscore; a digit in front
// gets one before it. Of several dashes in a row one is left.
std::string escape_metric_name(std::string_view name);

}  // namespace alloy::prometheus::exporter_statsd
