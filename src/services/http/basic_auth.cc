#include "services/http/basic_auth.h"

#include <algorithm>

#include "text/base64.h"

namespace alloy {

bool equal_in_constant_time(std::string_view given, std::string_view wanted) {
  size_t difference = given.size() ^ wanted.size();
  for (size_t i = 0; i < given.size(); ++i)
    difference |= static_cast<unsigned char>(given[i] ^
                                             (wanted.empty() ? '\xff' : wanted[i % wanted.size()]));
  return difference == 0;
}

bool HttpAuth::allows(const net::ServerRequest& request, std::string_view counterpart) const {
  const bool is_listed = std::ranges::any_of(paths, [&](const std::string& prefix) {
    return request.path.starts_with(prefix) ||
           (authenticate_matching_paths && counterpart.starts_with(prefix));
  });
  if (is_listed != authenticate_matching_paths) return true;

  std::string_view header = request.headers.get("Authorization");
  constexpr std::string_view scheme = "Basic ";
  if (header.size() < scheme.size() ||
      !net::equals_ignoring_case(header.substr(0, scheme.size()), scheme))
    return false;
  header.remove_prefix(scheme.size());
  while (header.ends_with('=')) header.remove_suffix(1);
  const auto credentials = decode_unpadded_base64(header);
  if (!credentials) return false;
  const size_t colon = credentials->find(':');
  if (colon == std::string::npos) return false;
  const std::string_view given = *credentials;
  const bool user_fits = equal_in_constant_time(given.substr(0, colon), username);
  const bool password_fits = equal_in_constant_time(given.substr(colon + 1), password);
  return user_fits && password_fits && (allows_empty_password || !password.empty());
}

}  // namespace alloy
