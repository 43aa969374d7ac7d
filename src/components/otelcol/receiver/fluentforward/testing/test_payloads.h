// Events of the forward protocol, in base64.
#pragma once

#include <string_view>

namespace alloy::otelcol::receiver_fluentforward {

// This is a request of the Python library fluent-logger with one record.
inline constexpr std::string_view logger_event =
    "k6dhcHAud2Vi1wBoTuGAHc1lAIanbWVzc2FnZaVoZWxsb6Fu+aNiaWfP//////////+hZss/+AAAAAAAAKRsaXN0kw"
    "GheMCjbWFwgaFhww==";

// Two records as Fluentd packs them, compressed, with a chunk "Y2FmZQ==".
inline constexpr std::string_view packed_event =
    "k6Nwa2TELB+LCAAAAAAAAgObdC7D72Fj4+Kc/PTF+Xmpk0DcJgi3pDwfAI6piDMeAAAAg6pjb21wcmVzc2VkpGd6aX"
    "ClY2h1bmuoWTJGbVpRPT2kc2l6ZQI=";

}  // namespace alloy::otelcol::receiver_fluentforward
