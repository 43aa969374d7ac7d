// The files in ~/.aws that all programs for AWS share: profiles with keys, or with where to get
// them.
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

// The sections of a file, by what stands between the brackets.
std::map<std::string, Profile, std::less<>> parse_profiles(std::string_view text);

class Profiles {
 public:
  // Reads both files. Missing ones are treated as empty.
  static Task<Profiles> read(std::shared_ptr<clouds::CloudContext> cloud_context);
  // The same at once, of this program's own files. Blocks.
  static Profiles read_own();

  // Null if no file knows it.
  const Profile* find(std::string_view name) const;
  // A section "sso-session name".
  const Profile* find_session(std::string_view name) const;
  // Adds the sections of a file: of profiles "x" or "profile x", depending on which file it is.
  // Sections that are added later win.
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
