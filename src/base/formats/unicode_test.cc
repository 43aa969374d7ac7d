#include "base/formats/unicode.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

TEST_CASE("letters, digits and printable characters of all scripts are known") {
  CHECK(is_letter(U'z'));
  CHECK(is_letter(U'é'));
  CHECK(is_letter(U'名'));
  CHECK(!is_letter(U'_'));
  CHECK(!is_letter(U'´'));
  CHECK(is_digit(U'7'));
  CHECK(is_digit(U'٣'));
  CHECK(!is_digit(U'½'));
  CHECK(is_printable(U' '));
  CHECK(is_printable(U'½'));
  CHECK(!is_printable(U'\u00A0'));
  CHECK(!is_printable(U'\n'));
  CHECK(!is_printable(0xFFFFFFFF));
}

TEST_CASE("only the bytes that belong to no character are replaced") {
  CHECK(valid_utf8("") == "");
  CHECK(valid_utf8("a line without any special characters") ==
        "a line without any special characters");
  CHECK(valid_utf8("größer als 名, \uFFFD und 😀 dahinter") ==
        "größer als 名, \uFFFD und 😀 dahinter");
  CHECK(valid_utf8("\xff") == "\uFFFD");
  CHECK(valid_utf8("long enough for a word\xe4 and\xe2\x82 é") ==
        "long enough for a word\uFFFD and\uFFFD\uFFFD é");
  CHECK(valid_utf8("cut off: \xf0\x9f\x98") == "cut off: \uFFFD\uFFFD\uFFFD");
}

}  // namespace
}  // namespace alloy
