#include "base/error.h"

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
  // In small letters, as Go prints it.
  std::string reason = strerror_r(code, buffer, sizeof buffer);
  if (!reason.empty() && reason[0] >= 'A' && reason[0] <= 'Z') reason[0] += 'a' - 'A';
  return Error(fmt::format("{}: {}", what, reason), kind);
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
