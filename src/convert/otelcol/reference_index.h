// Finds the values of references such as "${env:KEY}" in texts, and puts the references back.
// Components get plain strings and write them into messages, so only a search can find them there.
#pragma once

#include <bitset>
#include <map>
#include <string>
#include <string_view>

namespace alloy::convert::otelcol {

// A shorter value may be part of any word by chance, so it only counts as a word of its own.
inline constexpr size_t distinct_bytes_min = 8;

// Tells whether the program's own output often has this word, such as "0", "5s", a boolean or a log
// level. Showing a reference in each such place would reveal its value.
bool is_common_word(std::string_view value);

// Tells whether a key is spelled like a setting, or like the id of a component. Pages and messages
// need those, so only other keys of a referenced map are hidden.
bool may_name_setting(std::string_view key);

class ReferenceIndex {
 public:
  // If several references have the same value, the last one wins.
  void add(std::string value, std::string reference);

  bool has(std::string_view value) const { return references_.contains(value); }
  // Removes from the index each value found in the text: long ones anywhere, short ones as words.
  void remove_values_in(std::string_view text);

  // Replaces each value that the text has, except for common words. The longest one wins.
  std::string apply(std::string_view text) const { return replace(text, Spared::common_words); }
  // Like apply(), but also replaces a common word that is the setting's whole text.
  std::string apply_to_setting(std::string_view text) const;
  // Like apply(), but spares all short words, since a message may contain them by chance.
  std::string apply_to_sentence(std::string_view text) const {
    return replace(text, Spared::short_words);
  }

 private:
  using References = std::map<std::string, std::string, std::less<>>;
  enum class Spared : unsigned char { nothing, common_words, short_words };

  References::const_iterator longest_at(std::string_view text, bool begins_word,
                                        Spared spared) const;
  std::string replace(std::string_view text, Spared spared) const;

  References references_;  // The keys are the values.
  std::bitset<256> first_bytes_;
};

}  // namespace alloy::convert::otelcol
