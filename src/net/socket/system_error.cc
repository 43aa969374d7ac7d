#include "net/socket/system_error.h"

#include <cerrno>
#include <cstring>

namespace alloy::net {

std::string errno_text(int code) {
  char buffer[128];
  std::string text = strerror_r(code, buffer, sizeof buffer);
  // Names like "RPC" keep their capitals.
  if (text.size() > 1 && text[0] >= 'A' && text[0] <= 'Z' && text[1] >= 'a') {
    text[0] = static_cast<char>(text[0] + ('a' - 'A'));
  }
  return text;
}

bool is_address_in_use(const Error& error) {
  return error.message().contains(errno_text(EADDRINUSE));
}

}  // namespace alloy::net
