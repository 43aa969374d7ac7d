// Telemetry in messages of Kafka, in all encodings that others write.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::receiver_kafka {

// Counts the items of a message, and those left out because they can't be read.
struct MessageContent {
  size_t items = 0;
  size_t left_out = 0;
  std::string problem;  // The reason why items were left out.
};

// Reads one message and appends its telemetry to `encoded`, unless it fails. Items without a time
// get `now_ns`. A reader must not be called concurrently.
using MessageReader = std::function<Result<MessageContent>(std::string_view message,
                                                           uint64_t now_ns, std::string& encoded)>;

// Fails for encodings that the signal does not have. Some of them put the program's version into
// the telemetry.
Result<MessageReader> message_reader_of(otlp::Signal signal, const std::string& encoding,
                                        const std::string& program_version = "");

// Puts attributes on each resource. Fails if their copies exceed the budget of a request.
using TextPairs = std::vector<std::pair<std::string, std::string>>;
Result<> add_to_resources(otlp::Signal signal, const TextPairs& attributes, std::string& encoded);

}  // namespace alloy::otelcol::receiver_kafka
