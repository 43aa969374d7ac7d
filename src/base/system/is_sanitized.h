// Tells whether the program is built with sanitizers. Tests that use up all file descriptors can't
// run then, because sanitizers need some themselves.
#pragma once

namespace alloy {

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool is_sanitized = true;
#else
constexpr bool is_sanitized = false;
#endif
#else
constexpr bool is_sanitized = false;
#endif

}  // namespace alloy
