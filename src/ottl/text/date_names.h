// The names of months, days and halves of the day in a language, from Unicode's CLDR.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

class DateNames {
 public:
  enum class Kind : unsigned char { month, weekday, half_of_day };

  // The tag is one of BCP 47, such as "de-AT". An unknown region counts as the language alone.
  static Result<DateNames> of_locale(std::string_view tag);

  // Takes the longest name from the beginning of the text and returns its number, which is 0 for
  // January, Sunday and AM. Case, blanks inside the name and a dot at its end don't matter.
  std::optional<size_t> take(Kind kind, std::string_view& text) const;

 private:
  struct Name {
    std::u32string letters;  // The name in lower case, without blanks.
    size_t number = 0;
  };

  void add(Kind kind, size_t number, std::string_view spelling);

  std::array<std::vector<Name>, 3> names_;  // Indexed by Kind.
};

}  // namespace alloy::ottl
