// The queue of otelcol exporters and how often they try again.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/storage_handler.h"
#include "components/shared/outgoing/transport.h"
#include "schema/fields.h"

namespace alloy::otelcol {

// The unit in which queue and batch sizes are measured.
enum class Sizer : uint8_t { requests, items, bytes };
// Returns nothing for an unknown name.
std::optional<Sizer> sizer_by_name(std::string_view name);

struct QueueBatchArguments {
  Duration flush_timeout = 200ms;
  int64_t min_size = 2000;
  int64_t max_size = 3000;
  std::string sizer = "items";

  static constexpr auto schema() {
    using T = QueueBatchArguments;
    return fields(
        optional<&T::flush_timeout>("flush_timeout", "How long a batch waits for more telemetry."),
        optional<&T::min_size>("min_size", "Size at which a batch is sent at once."),
        optional<&T::max_size>("max_size", "Size above which a batch is split; 0 means never."),
        optional<&T::sizer>("sizer", "Unit of the sizes: items or bytes."));
  }
  Result<> validate() const;
  bool operator==(const QueueBatchArguments&) const = default;
};

struct SendingQueueArguments {
  bool enabled = true;
  std::optional<int64_t> num_consumers = std::nullopt;
  int64_t queue_size = 1000;
  bool block_on_overflow = false;
  std::string sizer = "requests";
  bool wait_for_result = false;
  std::optional<QueueBatchArguments> batch;
  StorageHandlerPointer storage;

  static constexpr auto schema() {
    using T = SendingQueueArguments;
    return fields(
        optional<&T::enabled>("enabled",
                              "Whether to use a queue on disk. Without it, the sender waits for "
                              "the backend's response."),
        optional<&T::num_consumers>("num_consumers",
                                    "Maximum number of parallel requests. By default 10, and up to "
                                    "64 while that lets a backlog leave faster."),
        optional<&T::queue_size>("queue_size", "Capacity of the queue."),
        optional<&T::block_on_overflow>(
            "block_on_overflow",
            "Whether senders wait while the queue is full. Otherwise, they are refused."),
        optional<&T::sizer>("sizer", "Unit of queue_size: requests, items or bytes."),
        optional<&T::wait_for_result>("wait_for_result",
                                      "Whether senders wait until their telemetry has been sent."),
        block<&T::batch>("batch", "Combines and splits the requests in the queue."),
        optional<&T::storage>("storage",
                              "Where to store the queue: the handler of an otelcol.storage "
                              "component. By default, in the component's data folder."));
  }
  Result<> validate() const;
  bool operator==(const SendingQueueArguments&) const = default;

  outgoing::ConcurrencyRange concurrency() const;
};

struct RetryArguments {
  bool enabled = true;
  Duration initial_interval = 5s;
  double randomization_factor = 0.5;
  double multiplier = 1.5;
  Duration max_interval = 30s;
  Duration max_elapsed_time = 5min;

  static constexpr auto schema() {
    using T = RetryArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to retry failed requests."),
        optional<&T::initial_interval>("initial_interval", "Delay before the first retry."),
        optional<&T::randomization_factor>(
            "randomization_factor", "Maximum random deviation of a delay; 0.5 means a half."),
        optional<&T::multiplier>("multiplier", "Factor by which the delay grows."),
        optional<&T::max_interval>("max_interval", "Maximum delay."),
        optional<&T::max_elapsed_time>(
            "max_elapsed_time",
            "Time after which a failing request is given up; 0 means never. In a queue, it only "
            "counts while the backend accepts other requests, so an outage loses nothing."));
  }
  Result<> validate() const;
  bool operator==(const RetryArguments&) const = default;

  outgoing::RetryPolicy policy() const;
};

}  // namespace alloy::otelcol
