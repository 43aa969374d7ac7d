// Events of Fluentd's and Fluent Bit's forward protocol
// (github.com/fluent/fluentd/wiki/Forward-Protocol-Specification-v1): a record, several, or several
// packed into bytes, with their tag.
#pragma once

#include <string_view>

#include "base/error.h"
#include "net/http/server/request_memory.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::receiver_fluentforward {

struct Event {
  otlp::Part logs;
  std::string_view chunk;  // The id to acknowledge, borrowed from the message.
};

// `message` is one complete MessagePack value. Unpacking reserves from `memory`, if it is set.
Result<Event> read_event(std::string_view message, net::RequestMemory* memory = nullptr);

}  // namespace alloy::otelcol::receiver_fluentforward
