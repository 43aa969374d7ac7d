// The arguments of loki.write.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/http_client_arguments.h"
#include "schema/byte_size.h"
#include "schema/fields.h"
#include "signals/logs_receiver.h"

namespace alloy::loki::write {

struct QueueArguments {
  ByteSize capacity = ByteSize::mib(10);
  std::optional<int64_t> min_shards;
  Duration drain_timeout = 15s;
  bool block_on_overflow = true;

  static constexpr auto schema() {
    using T = QueueArguments;
    return fields(
        optional<&T::capacity>("capacity",
                               "Maximum size of the unsent data for this endpoint, compressed."),
        optional<&T::min_shards>("min_shards",
                                 "Maximum number of parallel requests. By default, there are as "
                                 "many as a backlog needs, up to 16."),
        optional<&T::drain_timeout>("drain_timeout",
                                    "How long to keep sending when the program stops."),
        optional<&T::block_on_overflow>("block_on_overflow",
                                        "Whether sources wait while the queue exceeds its "
                                        "capacity. Otherwise, new entries are dropped."));
  }
  Result<> validate() const;
  // Tells whether all values are the defaults of Grafana Alloy.
  bool has_defaults() const;
  bool operator==(const QueueArguments&) const = default;
};

struct EndpointArguments {
  static constexpr Duration max_backoff_period_default = 5min;

  std::string name;
  std::string url;
  Duration batch_wait = 1s;
  ByteSize batch_size = ByteSize::mib(1);
  Duration remote_timeout = 10s;
  std::map<std::string, std::string> headers;
  Duration min_backoff_period = 500ms;
  Duration max_backoff_period = max_backoff_period_default;
  std::optional<int64_t> max_backoff_retries;
  std::string tenant_id;
  bool retry_on_http_429 = true;
  HttpClientArguments http;
  std::optional<QueueArguments> queue;

  static constexpr auto schema() {
    using T = EndpointArguments;
    return fields(
        optional<&T::name>("name", "Name of the endpoint in metrics and logs."),
        required<&T::url>("url", "URL of the endpoint."),
        optional<&T::batch_wait>("batch_wait",
                                 "How long an incomplete request waits for more entries."),
        optional<&T::batch_size>("batch_size",
                                 "Size of a request: the bytes of its lines and metadata."),
        optional<&T::remote_timeout>("remote_timeout", "Timeout for a request."),
        optional<&T::headers>("headers", "Additional headers for each request."),
        optional<&T::min_backoff_period>(
            "min_backoff_period", "Delay before the first retry; it doubles with each retry."),
        optional<&T::max_backoff_period>("max_backoff_period", "Maximum delay between retries."),
        optional<&T::max_backoff_retries>("max_backoff_retries",
                                          "Number of attempts before a request is dropped. 0 and "
                                          "the default mean as long as the queue can keep it."),
        optional<&T::tenant_id>("tenant_id",
                                "Tenant of entries without the label `__tenant_id__`."),
        optional<&T::retry_on_http_429>(
            "retry_on_http_429",
            "Whether to retry after the status 429. Otherwise, the entries are dropped."),
        inlined<&T::http>(),
        block<&T::queue>("queue_config", "Limits of the queue of this endpoint."));
  }
  Result<> validate();
  bool operator==(const EndpointArguments&) const = default;
};

struct WalArguments {
  static constexpr Duration max_segment_age_default = 1h;  // Grafana Alloy's default.

  bool enabled = false;
  std::optional<Duration> max_segment_age;
  Duration min_read_frequency = 250ms;
  Duration max_read_frequency = 1s;
  Duration drain_timeout = 15s;

  static constexpr auto schema() {
    using T = WalArguments;
    return fields(
        optional<&T::enabled>(
            "enabled",
            "Whether the settings in this block apply. The queue is on disk in any case."),
        optional<&T::max_segment_age>("max_segment_age",
                                      "Age at which unsent data is dropped while its endpoint is "
                                      "down. By default, it is kept."),
        optional<&T::min_read_frequency>("min_read_frequency",
                                         "Minimum time between two reads of the log.")
            .ignored("Data is sent as soon as it is written."),
        optional<&T::max_read_frequency>("max_read_frequency",
                                         "Maximum time between two reads of the log.")
            .ignored("Data is sent as soon as it is written."),
        optional<&T::drain_timeout>("drain_timeout",
                                    "How long to keep sending when the program stops."));
  }
  Result<> validate() const;
};

struct Arguments {
  std::vector<EndpointArguments> endpoints;
  std::optional<std::map<std::string, std::string>> external_labels;
  int64_t max_streams = 0;
  std::optional<WalArguments> wal;

  static constexpr auto schema() {
    return fields(blocks<&Arguments::endpoints>("endpoint", "An endpoint to send logs to."),
                  optional<&Arguments::external_labels>(
                      "external_labels", "Labels to add to streams that don't have them."),
                  optional<&Arguments::max_streams>("max_streams",
                                                    "Maximum number of streams per request; 0 "
                                                    "means no limit. Further streams are dropped."),
                  block<&Arguments::wal>("wal", "How long to keep unsent logs."));
  }
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the logs to send."));
  }
};

}  // namespace alloy::loki::write
