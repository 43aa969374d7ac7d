// A consumer that joins the batches it gets, whoever sent them. Receivers of many small messages
// ask for it: they may join the messages themselves, which takes much less time than passing on
// each.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol {

class JoiningConsumer : public Consumer {
 public:
  // Tells whether the current settings join all batches. The consumer then ignores Batch::client.
  virtual bool joins_all() const = 0;
};

// Tracks whether the next components join batches, without keeping them alive.
class Joiners {
 public:
  void set(const std::vector<ConsumerPointer>& consumers) {
    joiners_.clear();
    for (const ConsumerPointer& consumer : consumers) {
      joiners_.push_back(std::dynamic_pointer_cast<const JoiningConsumer>(consumer));
    }
  }
  bool join_all() const {
    return std::ranges::all_of(joiners_, [](const std::weak_ptr<const JoiningConsumer>& each) {
      const auto joiner = each.lock();
      return joiner != nullptr && joiner->joins_all();
    });
  }

 private:
  std::vector<std::weak_ptr<const JoiningConsumer>> joiners_;
};

}  // namespace alloy::otelcol
