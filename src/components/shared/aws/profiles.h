// Reads the shared AWS files in ~/.aws, whose profiles contain keys or name a source of keys.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "components/shared/clouds/cloud_context.h"

namespace alloy::aws {

// Names and values of one section; names are in lower case.
using Profile = std::map<std::string, std::string, std::less<>>;

std::string_view entry(const Profile& profile, std::string_view name);

// Parses an INI file and returns its sections by name.
std::map<std::string, Profile, std::less<>> parse_profiles(std::string_view text);

class Profiles {
 public:
  // Reads the config and credentials files. A missing file is treated as empty.
  static Task<Profiles> read(std::shared_ptr<clouds::CloudContext> cloud_context);
  // Reads the same files as read(), but blocks and uses the real environment of the process.
  static Profiles read_own();

  // Returns null if neither file has the profile.
  const Profile* find(std::string_view name) const;
  // Returns the section "sso-session <name>", or null.
  const Profile* find_session(std::string_view name) const;
  // add() merges the sections of a file, and later values win. A profile is called "[profile x]" in
  // the config file and "[x]" in the credentials file.
  enum class File : unsigned char { config, credentials };
  void add(std::string_view text, File file);

 private:
  std::map<std::string, Profile, std::less<>> profiles_;
  std::map<std::string, Profile, std::less<>> sessions_;
};

// The value of a variable of the environment; empty if it is not set.
using Variables = std::function<std::string(const char* name)>;

// The profile that the environment names, if any.
std::string profile_of_environment(const Variables& variable);

}  // namespace alloy::aws
