#include "base/error.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {

Error::Error(std::string message, ErrorKind kind) : message_(std::move(message)), kind_(kind) {
  if (message_.size() > message_bytes_max) message_ = abridged(message_, message_bytes_max);
}

Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

Error Error::from_errno(std::string_view what) {
  const int code = errno;
  const ErrorKind kind = code == ENOENT                     ? ErrorKind::not_found
                         : code == ENOSPC || code == EDQUOT ? ErrorKind::full
                                                            : ErrorKind::failed;
  char buffer[128];
  // The reason begins with a lower-case letter, as Go prints it.
  std::string reason = strerror_r(code, buffer, sizeof buffer);
  if (!reason.empty() && reason[0] >= 'A' && reason[0] <= 'Z') reason[0] += 'a' - 'A';
  return Error(fmt::format("{}: {}", what, reason), kind);
}

Error Error::too_large(std::string message) {
  Error error(std::move(message), ErrorKind::invalid);
  error.is_too_large_ = true;
  return error;
}

Error Error::postponed(std::string message) {
  Error error(std::move(message), ErrorKind::full);
  error.is_postponed_ = true;
  return error;
}

std::optional<size_t> Error::refused_items() const {
  if (refused_items_ == undecided) return std::nullopt;
  return refused_items_;
}

Error Error::with_refused_items(size_t items, std::string message) && {
  message_ = abridged(message, message_bytes_max);
  refused_items_ = static_cast<uint32_t>(std::min<size_t>(items, undecided - 1));
  return std::move(*this);
}

void Error::join(const Error& other) {
  message_ = abridged(message_ + "\n" + other.message_, message_bytes_max);
  // `full` overrides `invalid`: a full receiver may take the batch later, even if another won't.
  if (kind_ == ErrorKind::invalid ||
      (kind_ == ErrorKind::full && other.kind_ != ErrorKind::invalid))
    kind_ = other.kind_;
  is_too_large_ = kind_ == ErrorKind::invalid && (is_too_large_ || other.is_too_large_);
  is_postponed_ = is_postponed_ || other.is_postponed_;
  if (other.refused_items_ != undecided) refused_items_ = other.refused_items_;
}

Error Error::with_context(std::string_view context) && {
  message_ = fmt::format("{}: {}", context, message_);
  return std::move(*this);
}

std::unexpected<Error> fail(std::string message, ErrorKind kind) {
  return std::unexpected<Error>(std::in_place, std::move(message), kind);
}

std::unexpected<Error> fail(const char* message, ErrorKind kind) {
  return fail(std::string(message), kind);
}

void assertion_failed(const char* expression, const char* file, int line) {
  std::fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, expression);
  std::abort();
}

}  // namespace alloy
