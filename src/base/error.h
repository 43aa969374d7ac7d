// Error and Result: the return values of everything that can fail.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace alloy {

// Only kinds that code has to decide on are listed; everything else is in the message.
enum class ErrorKind : unsigned char {
  failed,     // Nothing more is known; trying again may help.
  invalid,    // The input is wrong; trying again can't help.
  not_found,  // The thing asked for does not exist.
  timeout,    // The operation took too long; trying again may help.
  stopped,    // The caller asked to stop.
  full,       // A limit is reached: disk, queue, size.
};

// An error message to which each caller can add context: "opening x: permission denied".
//
// Errors are rare, but thousands of places handle them. So these functions are not inlined, and
// tell the compiler to keep the code around their calls small and out of the way.
class [[nodiscard]] Error {
 public:
  [[gnu::cold]] explicit Error(std::string message, ErrorKind kind = ErrorKind::failed);
  [[gnu::cold]] Error(const Error& other);
  [[gnu::cold]] Error(Error&& other) noexcept;
  [[gnu::cold]] Error& operator=(const Error& other);
  [[gnu::cold]] Error& operator=(Error&& other) noexcept;
  [[gnu::cold]] ~Error();

  // Describes errno: "<what>: no such file or directory". ENOENT is not_found, and ENOSPC is full.
  static Error from_errno(std::string_view what);

  // Makes an `invalid` error for a batch whose items may be taken if fewer come at a time.
  static Error too_large(std::string message);
  // Makes a `full` error for a batch that has met a reload. It says nothing about the backend.
  static Error postponed(std::string message);

  const std::string& message() const { return message_; }
  ErrorKind kind() const { return kind_; }
  bool is_too_large() const { return is_too_large_; }
  bool is_postponed() const { return is_postponed_; }
  // Returns how many items of a batch are lost, if that is decided. The other items were accepted.
  std::optional<size_t> refused_items() const;

  // Returns the same error with "<context>: " in front of its message.
  Error with_context(std::string_view context) &&;
  // Returns the same error with the number of refused items and a message that states the number.
  Error with_refused_items(size_t items, std::string message) &&;
  // Adds the refusal of another receiver of the same batch, on a line of its own.
  void join(const Error& other);

 private:
  // Messages are cut to this size, because they may quote input and be logged every second.
  static constexpr size_t message_bytes_max = 64 << 10;
  static constexpr uint32_t undecided = UINT32_MAX;

  std::string message_;
  ErrorKind kind_;
  bool is_too_large_ = false;
  bool is_postponed_ = false;
  uint32_t refused_items_ = undecided;
};

template <class T = void>
using Result = std::expected<T, Error>;

// Shorthand for a failing return: return fail("...");
[[gnu::cold]] std::unexpected<Error> fail(std::string message, ErrorKind kind = ErrorKind::failed);
// This overload keeps the code that constructs a std::string out of each call site.
[[gnu::cold]] std::unexpected<Error> fail(const char* message, ErrorKind kind = ErrorKind::failed);

// Reports a broken internal invariant with its file and line, and aborts. Don't use it for input.
[[noreturn]] void assertion_failed(const char* expression, const char* file, int line);

}  // namespace alloy

#define ALLOY_CONCAT_INNER(a, b) a##b
#define ALLOY_CONCAT(a, b) ALLOY_CONCAT_INNER(a, b)
#define ALLOY_TRY_VALUE(keyword, result, declaration, expression)                  \
  auto result = (expression);                                                      \
  if (!result) keyword std::unexpected<::alloy::Error>(std::move(result).error()); \
  declaration = *std::move(result)
#define ALLOY_TRY_VOID(keyword, result, expression) \
  if (auto result = (expression); !result)          \
  keyword std::unexpected<::alloy::Error>(std::move(result).error())
#define ALLOY_TRY_2(declaration, expression) \
  ALLOY_TRY_VALUE(return, ALLOY_CONCAT(try_result_, __LINE__), declaration, expression)
#define ALLOY_TRY_1(expression) \
  ALLOY_TRY_VOID(return, ALLOY_CONCAT(try_result_, __LINE__), expression)
#define ALLOY_CO_TRY_2(declaration, expression) \
  ALLOY_TRY_VALUE(co_return, ALLOY_CONCAT(try_result_, __LINE__), declaration, expression)
#define ALLOY_CO_TRY_1(expression) \
  ALLOY_TRY_VOID(co_return, ALLOY_CONCAT(try_result_, __LINE__), expression)
#define ALLOY_TRY_SELECT(_1, _2, name, ...) name

// TRY(auto x, f()); declares x from the value of f(), or returns its error from this function.
// TRY(f()); does so for a Result without a value.
#define TRY(...) ALLOY_TRY_SELECT(__VA_ARGS__, ALLOY_TRY_2, ALLOY_TRY_1, )(__VA_ARGS__)
// CO_TRY is TRY for use inside a coroutine.
#define CO_TRY(...) ALLOY_TRY_SELECT(__VA_ARGS__, ALLOY_CO_TRY_2, ALLOY_CO_TRY_1, )(__VA_ARGS__)

#define ASSERT(expression) \
  ((expression) ? void() : ::alloy::assertion_failed(#expression, __FILE__, __LINE__))
