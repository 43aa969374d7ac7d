// Spans in the model of Jaeger (model.proto of jaeger-idl).
#pragma once

#include <string>
#include <string_view>

#include "signals/otlp/messages.h"

namespace alloy::wire {

enum class JaegerForm : unsigned char { proto, json };

std::string jaeger_process(const otlp::Resource& resource, JaegerForm form);
// `process` is encoded in `form` too. It is empty for a span in a Batch, which has its own.
std::string jaeger_span(const otlp::Span& span, const otlp::Scope& scope, std::string_view process,
                        JaegerForm form);

}  // namespace alloy::wire
