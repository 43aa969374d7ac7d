// Removes the metrics of topics that the receiver no longer reads, since a pattern can match ever
// new ones. They stay for a while, so that they are scraped and outlast a rebalance.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "component/component.h"

namespace alloy::otelcol::receiver_kafka {

// The gatherers of all signals share one instance, on the component's strand.
class TopicSeries {
 public:
  explicit TopicSeries(const Options& component) : component_(component) {}

  // The series of the topic stay at least as long as the result.
  std::shared_ptr<void> keep(const std::string& topic) {
    std::shared_ptr<Topic>& kept = topics_[topic];
    if (!kept) kept = std::make_shared<Topic>();
    kept->unused_since.reset();
    return kept;
  }

  void remove_unused() {
    const SteadyTime now = component_.clock.steady();
    std::erase_if(topics_, [&](const auto& each) {
      const auto& [name, topic] = each;
      if (topic.use_count() > 1) return false;
      if (!topic->unused_since) topic->unused_since = now;
      if (now - *topic->unused_since < unused_time_max) return false;
      component_.metrics.remove_all_with({"topic", name});
      return true;
    });
  }

 private:
  static constexpr Duration unused_time_max = std::chrono::hours(1);

  struct Topic {
    std::optional<SteadyTime> unused_since;
  };

  const Options& component_;
  std::map<std::string, std::shared_ptr<Topic>> topics_;
};

}  // namespace alloy::otelcol::receiver_kafka
