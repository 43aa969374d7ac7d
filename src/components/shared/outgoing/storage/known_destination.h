// Reads the names of readers, also those of earlier releases, for the rules in heirs.cc.
#pragma once

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

inline constexpr std::string_view unknown_token = "?";
inline constexpr std::string_view owner_to_come_mark = "<in ";
inline constexpr std::string_view empty_file_mark = "<in the empty file ";

// Describes a destination in a stored key. Earlier releases didn't store its tenant and account.
struct KnownDestination : DestinationIdentity {
  bool is_released = false;
  std::string token_in_file = {};  // A digest of the token file's token, or empty.
  auto operator<=>(const KnownDestination&) const = default;
};

std::vector<KnownDestination> parse_reader_key(std::string_view key);
// Converts a key of the first release, which stored whole URLs, to the later released form.
std::string as_last_released(const std::string& key);
std::string without_token_files(std::string key);
std::set<std::string_view> names_in_path(std::string_view address);

}  // namespace alloy::outgoing
