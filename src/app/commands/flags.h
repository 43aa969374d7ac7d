// The flags of a command: described once, then parsed, listed in the help and completed from there.
// Spelling, rules and error texts are those of pflag, which Grafana Alloy uses.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/duration.h"
#include "base/error.h"

namespace alloy::app {

// A flag with values of its own kind.
struct CustomValue {
  std::string type;                // The help shows this type name after the flag's name.
  std::vector<std::string> words;  // Words to offer for completion.
  std::function<Result<>(std::string_view)> set;
  std::function<std::string()> text;  // Formats the value; the help shows it as the default.
};

// Points to the variable for a flag's value. Its initial value is the default.
using FlagTarget = std::variant<bool*, int64_t*, std::string*, Duration*, std::vector<std::string>*,
                                std::shared_ptr<bool>, CustomValue>;

struct Flag {
  std::string name;
  FlagTarget target;
  std::string usage;       // A sentence for the help.
  char shorthand = '\0';   // The letter of the flag's short form, as in `-x`.
  std::string deprecated;  // The reason, if the flag is deprecated. Such a flag is not listed.
  bool required = false;
  // FlagSet fills in the following members.
  bool is_set = false;
  std::string default_text;
};

class FlagSet {
 public:
  FlagSet() = default;
  FlagSet(std::initializer_list<Flag> flags);
  void add(Flag flag);

  // Sets what `arguments` name and returns the rest: the positional arguments. Flags may stand
  // anywhere; "--" ends them. Notices about deprecated flags are appended to `notices`.
  Result<std::vector<std::string>> parse(const std::vector<std::string>& arguments,
                                         std::string& notices);
  // Fails with `required flag(s) "a", "b" not set` if required flags are missing.
  Result<> check_required() const;
  // The table of the help, without an end of line after the last row.
  std::string usages() const;

  Flag* find(std::string_view name);
  const Flag* find(std::string_view name) const;
  const Flag* find_shorthand(char shorthand) const;
  // Returns the flags, sorted by name.
  const std::vector<Flag>& all() const { return flags_; }

 private:
  struct Arguments;
  Result<> parse_long(std::string_view text, Arguments& arguments, std::string& notices);
  Result<> parse_short(std::string_view text, Arguments& arguments, std::string& notices);
  Result<> set(Flag& flag, std::string_view value, std::string& notices);

  std::vector<Flag> flags_;
};

// Tells whether the flag means `true` without a value, so that `--flag` has no second argument.
bool takes_no_value(const Flag& flag);
// Formats a flag's value as Grafana Alloy does, for support bundles and defaults.
std::string value_text(const Flag& flag);

}  // namespace alloy::app
