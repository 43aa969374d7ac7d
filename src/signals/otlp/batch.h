// The unit of data between otelcol components: telemetry of one signal, in OTLP's encoding. As long
// as no component looks inside, it stays unchanged: two batches are joined by joining their bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "signals/delivery.h"

namespace alloy::otlp {

enum class Signal : uint8_t { traces, metrics, logs };
inline constexpr int signal_count = 3;
inline constexpr std::array all_signals = {Signal::traces, Signal::metrics, Signal::logs};

// Returns "traces", "metrics" or "logs".
std::string_view name_of(Signal signal);
// Returns the name of the items in metrics: "spans", "metric_points" or "log_records".
std::string_view items_name_of(Signal signal);

// Information about the client that sent a batch, for processors and exporters that use it.
struct ClientContext {
  // Header or metadata names in lower case with their values, if the receiver includes them.
  std::vector<std::pair<std::string, std::vector<std::string>>> metadata;
  std::string peer_address;
  // The attributes of the authenticated client, such as "subject" and "raw".
  std::vector<std::pair<std::string, std::string>> authenticated;
  // A queue names the destinations that must not get the batch (see outgoing::SharedBacklogs).
  std::vector<uint64_t> withheld_from = {};

  const std::vector<std::string>* find(std::string_view name) const {
    for (const auto& [known, values] : metadata)
      if (known == name) return &values;
    return nullptr;
  }
};

// Borrowed from the sender for the length of the call; who keeps it copies the bytes.
struct Batch {
  Signal signal = Signal::traces;
  // A TracesData, MetricsData or LogsData message, which is also the request of an export.
  std::string_view encoded;
  // Spans, data points or log records.
  size_t items = 0;
  // The acknowledgement. A component that keeps the batch holds it until the batch is durable or
  // sent. It is null if no source waits for it.
  DeliveryPointer delivery;
  // Null if nothing is known about the client.
  std::shared_ptr<const ClientContext> client;
  // The source has the batch on disk until the delivery is settled, and doesn't mind waiting.
  bool is_stored = false;
  // The source's buffer. A component that keeps the batch may share it if it still holds `encoded`.
  std::shared_ptr<std::string> memory;

  bool empty() const { return items == 0; }
};

// Checks a message from outside, down to its values, and counts its items. A message that passes
// can be read through messages.h without further checks.
Result<size_t> check_and_count(Signal signal, std::string_view encoded);
// Like check_and_count(), for receivers. It also replaces invalid UTF-8 in texts by U+FFFD, because
// a strict backend would refuse the whole request for it.
Result<size_t> check_and_repair(Signal signal, std::string& encoded);
// Checks a message that an earlier run or another node has accepted, perhaps under a higher memory
// limit. It must not be lost for the number of its items.
Result<size_t> check_accepted(Signal signal, std::string_view encoded);
// Returns the message with invalid UTF-8 replaced, or nothing if it has none.
std::optional<std::string> repair_texts(Signal signal, std::string_view encoded);
// Counts the items of a message that has been checked.
size_t count_items(Signal signal, std::string_view encoded);

// Cuts a message into messages of at most `items_max` items, in order, with resources and scopes
// repeated where they are cut. A metric with more data points than that is cut, too.
struct Part {
  std::string encoded;
  size_t items = 0;
};
std::vector<Part> split(Signal signal, std::string_view encoded, size_t items_max);
// Like split() above, but with a separate limit for the first message.
std::vector<Part> split(Signal signal, std::string_view encoded, size_t first_items_max,
                        size_t items_max);

}  // namespace alloy::otlp
