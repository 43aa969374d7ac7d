#include "components/shared/aws/profiles.h"

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/file.h"
#include "base/system/environment.h"
#include "base/text.h"

namespace alloy::aws {
namespace {

// Removes a trailing comment, which begins with whitespace followed by "#" or ";".
std::string_view without_comment(std::string_view value) {
  for (const std::string_view mark : {" #", " ;", "\t#", "\t;"})
    value = value.substr(0, value.find(mark));
  return trim(value);
}

// Returns the normalised name of a section: "[ profile  x ]" becomes "profile x".
std::string section_name(std::string_view line) {
  const std::string_view name = trim(line.substr(1, line.find(']') - 1));
  const size_t blank = name.find_first_of(" \t");
  if (blank == std::string_view::npos) return std::string(name);
  return fmt::format("{} {}", name.substr(0, blank), trim(trim(name.substr(blank)), "\"'"));
}

// Returns the paths of both files. The credentials file comes last, so that its keys win.
std::array<std::pair<Profiles::File, std::string>, 2> paths(const Variables& variable) {
  const auto path = [&](const char* given_by, std::string_view name) {
    const std::string given = variable(given_by);
    return given.empty() ? fmt::format("{}/.aws/{}", variable("HOME"), name) : given;
  };
  return {{{Profiles::File::config, path("AWS_CONFIG_FILE", "config")},
           {Profiles::File::credentials, path("AWS_SHARED_CREDENTIALS_FILE", "credentials")}}};
}

}  // namespace

std::string_view entry(const Profile& profile, std::string_view name) {
  const auto found = profile.find(name);
  return found == profile.end() ? std::string_view() : std::string_view(found->second);
}

std::map<std::string, Profile, std::less<>> parse_profiles(std::string_view text) {
  std::map<std::string, Profile, std::less<>> sections;
  Profile* section = nullptr;
  for (const std::string_view line : split(text, '\n')) {
    const std::string_view content = trim(line);
    if (content.empty() || content[0] == '#' || content[0] == ';') continue;
    if (content[0] == '[') {
      section = &sections[section_name(content)];
      continue;
    }
    // Indented lines are nested settings of individual services, which are ignored.
    const bool is_nested = line[0] == ' ' || line[0] == '\t';
    const size_t equals = content.find('=');
    if (section == nullptr || is_nested || equals == std::string_view::npos) continue;
    section->insert_or_assign(ascii::lower(trim(content.substr(0, equals))),
                              std::string(without_comment(content.substr(equals + 1))));
  }
  return sections;
}

void Profiles::add(std::string_view text, File file) {
  constexpr std::string_view profile_prefix = "profile ";
  constexpr std::string_view session_prefix = "sso-session ";
  for (auto& [name, section] : parse_profiles(text)) {
    if (name.starts_with(session_prefix)) {
      sessions_[name.substr(session_prefix.size())] = std::move(section);
      continue;
    }
    std::string_view profile = name;
    if (profile.starts_with(profile_prefix)) {
      profile.remove_prefix(profile_prefix.size());
    } else if (file == File::config && name != "default") {
      continue;
    }
    Profile& known = profiles_[std::string(profile)];
    // An incomplete pair of keys is ignored and must not be combined with the other file.
    const bool has_keys =
        section.contains("aws_access_key_id") && section.contains("aws_secret_access_key");
    for (const std::string_view key :
         {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"}) {
      if (const auto old = known.find(key); has_keys && old != known.end()) known.erase(old);
      if (const auto half = section.find(key); !has_keys && half != section.end())
        section.erase(half);
    }
    for (auto& [key, value] : section) known.insert_or_assign(key, std::move(value));
  }
}

Task<Profiles> Profiles::read(std::shared_ptr<clouds::CloudContext> cloud_context) {
  const auto variable = [&](const char* name) { return cloud_context->variable(name); };
  Profiles profiles;
  for (const auto& [file, path] : paths(variable))
    if (const auto text = co_await cloud_context->read(path)) profiles.add(*text, file);
  co_return profiles;
}

Profiles Profiles::read_own() {
  Profiles profiles;
  for (const auto& [file, path] : paths(environment))
    if (const auto text = read_file(path)) profiles.add(*text, file);
  return profiles;
}

const Profile* Profiles::find(std::string_view name) const {
  const auto found = profiles_.find(name);
  return found == profiles_.end() ? nullptr : &found->second;
}

const Profile* Profiles::find_session(std::string_view name) const {
  const auto found = sessions_.find(name);
  return found == sessions_.end() ? nullptr : &found->second;
}

std::string profile_of_environment(const Variables& variable) {
  const std::string profile = variable("AWS_PROFILE");
  return profile.empty() ? variable("AWS_DEFAULT_PROFILE") : profile;
}

}  // namespace alloy::aws
