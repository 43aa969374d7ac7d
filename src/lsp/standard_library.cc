#include "lsp/standard_library.h"

#include <algorithm>
#include <array>

namespace alloy::lsp {
namespace {

constexpr std::array names = {
    StandardName{"all", "all(list) bool", "Tells whether all booleans of a list are true."},
    StandardName{"any", "any(list) bool", "Tells whether any boolean of a list is true."},
    StandardName{"array.combine_maps", "array.combine_maps(left, right, keys, keep_unmatched) list",
                 "Joins each object on the left with each object on the right that has the same "
                 "values for all `keys`. Objects on the left without a match are omitted, unless "
                 "`keep_unmatched` is true."},
    StandardName{"array.concat", "array.concat(lists...) list",
                 "Returns one list with the elements of all lists."},
    StandardName{"array.group_by", "array.group_by(objects, key, drop_missing) list",
                 "Groups objects by their value for `key`. Each group contains its objects in "
                 "`items`. Objects without the key are omitted if `drop_missing` is true."},
    StandardName{"can", "can(expression) bool", "Tells whether an expression can be evaluated."},
    StandardName{"coalesce", "coalesce(values...) any",
                 "Returns the first value that is not null, empty or zero, or else the last one."},
    StandardName{"constants.arch", "string", "The processor architecture: `amd64`, `arm64`."},
    StandardName{"constants.hostname", "string", "The name of the machine."},
    StandardName{"constants.os", "string", "The operating system: `linux`."},
    StandardName{"constants.version", "string", "The version of the program."},
    StandardName{"contains", "contains(whole, part) bool",
                 "Tells whether a list has the element, an object the key, or a text the part."},
    StandardName{"convert.nonsensitive", "convert.nonsensitive(secret) string",
                 "Returns a secret as a plain string, which is no longer hidden."},
    StandardName{"distinct", "distinct(list) list",
                 "Returns the first of all equal elements, in their order."},
    StandardName{"encoding.from_URLbase64", "encoding.from_URLbase64(text) bytes",
                 "Decodes Base64 with the alphabet for URLs. The result can be used as a string or "
                 "as a list of numbers."},
    StandardName{"encoding.from_base64", "encoding.from_base64(text) bytes",
                 "Decodes Base64. The result can be used as a string or as a list of numbers."},
    StandardName{"encoding.from_json", "encoding.from_json(text) any",
                 "Returns the value of a JSON text."},
    StandardName{"encoding.from_yaml", "encoding.from_yaml(text) any",
                 "Returns the value of a YAML text."},
    StandardName{"encoding.to_URLbase64", "encoding.to_URLbase64(text) string",
                 "Encodes a text as Base64 with the alphabet for URLs."},
    StandardName{"encoding.to_base64", "encoding.to_base64(text) string",
                 "Encodes a text as Base64."},
    StandardName{"encoding.to_json", "encoding.to_json(object) string",
                 "Encodes an object as JSON."},
    StandardName{"encoding.url_decode", "encoding.url_decode(text) string",
                 "Decodes a text from the query of a URL."},
    StandardName{"encoding.url_encode", "encoding.url_encode(text) string",
                 "Encodes a text for the query of a URL."},
    StandardName{"ends_with", "ends_with(text, suffix) bool",
                 "Tells whether a text ends with a suffix."},
    StandardName{"file.path_join", "file.path_join(parts...) string",
                 "Joins the parts of a path with slashes and simplifies the result."},
    StandardName{"flatten", "flatten(list) list",
                 "Puts the elements of inner lists in their place, at any depth."},
    StandardName{"json_path", "json_path(json, path) list",
                 "Returns the values that a JSONPath expression finds in a JSON text."},
    StandardName{"keys", "keys(object) list", "Returns the keys of an object."},
    StandardName{"length", "length(value) number",
                 "Returns the number of elements, fields or characters."},
    StandardName{"lookup", "lookup(object, key, default) any",
                 "Returns the value for a key, or the default if it is missing or null."},
    StandardName{"max", "max(values...) any",
                 "Returns the greatest of numbers or of texts, which may be in a list."},
    StandardName{"merge", "merge(objects...) object",
                 "Returns one object with the fields of all, which may be in a list. The last "
                 "value for a key counts."},
    StandardName{"merge_deep", "merge_deep(objects...) object",
                 "Works like `merge`, but also merges the objects that have the same key."},
    StandardName{"min", "min(values...) any",
                 "Returns the least of numbers or of texts, which may be in a list."},
    StandardName{"range", "range(begin, end, step) list",
                 "Returns whole numbers up to `end`, which isn't among them. With one argument it "
                 "begins at 0, and `step` is optional."},
    StandardName{"regex.find", "regex.find(text, pattern) string",
                 "Returns the first match of a pattern in RE2 syntax, or its first group if it has "
                 "one, or an empty text."},
    StandardName{"regex.find_all", "regex.find_all(text, pattern) list",
                 "Returns the same for all matches."},
    StandardName{"regex.match", "regex.match(text, pattern) bool",
                 "Tells whether the pattern matches any part of the text."},
    StandardName{
        "regex.replace", "regex.replace(text, pattern, replacement) string",
        "Replaces every match. `$1` and `${name}` stand for groups, and `$$` for a dollar sign."},
    StandardName{"sha256", "sha256(text) string",
                 "Returns the SHA-256 of a text in hexadecimal digits."},
    StandardName{"slice", "slice(list, begin, end) list",
                 "Returns the elements from index `begin` up to `end` or the end of the list."},
    StandardName{"sort", "sort(list) list", "Sorts numbers, or texts by their bytes."},
    StandardName{"starts_with", "starts_with(text, prefix) bool",
                 "Tells whether a text begins with a prefix."},
    StandardName{"string.format", "string.format(format, values...) string",
                 "Inserts values into a text with the placeholders `%s`, `%d`, `%.2f` or `%v`."},
    StandardName{"string.join", "string.join(list, separator) string",
                 "Joins the texts of a list with a separator."},
    StandardName{"string.replace", "string.replace(text, old, new) string",
                 "Replaces every `old` in the text with `new`."},
    StandardName{"string.split", "string.split(text, separator) list",
                 "Splits a text at each separator."},
    StandardName{"string.to_lower", "string.to_lower(text) string",
                 "Converts a text to lower case."},
    StandardName{"string.to_upper", "string.to_upper(text) string",
                 "Converts a text to upper case."},
    StandardName{"string.trim", "string.trim(text, characters) string",
                 "Removes the given characters from both ends of a text."},
    StandardName{"string.trim_prefix", "string.trim_prefix(text, prefix) string",
                 "Removes a prefix if the text begins with it."},
    StandardName{"string.trim_space", "string.trim_space(text) string",
                 "Removes blanks from both ends of a text."},
    StandardName{"string.trim_suffix", "string.trim_suffix(text, suffix) string",
                 "Removes a suffix if the text ends with it."},
    StandardName{"sys.env", "sys.env(name) string",
                 "Returns an environment variable, or an empty string if it isn't set."},
    StandardName{"to_bool", "to_bool(value) bool",
                 "Reads `true`, `false`, `1` or `0`. An empty text is false."},
    StandardName{"to_number", "to_number(text) number", "Reads a decimal number."},
    StandardName{"to_secret", "to_secret(text) secret",
                 "Makes a secret of a text, so that it is never shown."},
    StandardName{"to_string", "to_string(value) string",
                 "Writes a number or a boolean as a text. A secret stays one."},
    StandardName{"try", "try(expressions...) any",
                 "Returns the value of the first expression that can be evaluated."},
    StandardName{"values", "values(object) list",
                 "Returns the values of an object, in the order of its keys."},
    StandardName{"zip", "zip(lists...) list",
                 "Pairs the elements of lists of the same length by their index."},
};

}  // namespace

std::span<const StandardName> standard_names() { return names; }

const StandardName* find_standard_name(std::string_view path) {
  const auto found = std::ranges::find(names, path, &StandardName::path);
  return found == names.end() ? nullptr : &*found;
}

}  // namespace alloy::lsp
