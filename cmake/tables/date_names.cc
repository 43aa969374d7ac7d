// Writes the names of months and days in all of ICU's locales, which has them from Unicode's CLDR.
// src/ottl/text/date_names.cc describes the table and reads it.
#include <algorithm>
#include <cstdio>
#include <initializer_list>
#include <map>
#include <string>
#include <unicode/uclean.h>
#include <unicode/udat.h>
#include <unicode/uloc.h>
#include <unicode/ustring.h>

namespace {

std::string symbol(const UDateFormat* format, UDateFormatSymbolType type, int index) {
  UErrorCode status = U_ZERO_ERROR;
  UChar wide[128];
  char text[512];
  int32_t size = udat_getSymbols(format, type, index, wide, std::size(wide), &status);
  u_strToUTF8(text, std::size(text), &size, wide, size, &status);
  return U_SUCCESS(status) ? std::string(text, size) : std::string();
}

// Appends a column for each index, with the different spellings of the types.
void append_columns(std::string& row, const UDateFormat* format, int first, int last,
                    std::initializer_list<UDateFormatSymbolType> types) {
  for (int index = first; index <= last; ++index) {
    std::string column = "|";
    for (const UDateFormatSymbolType type : types) {
      const std::string name = symbol(format, type, index);
      if (!column.contains('|' + name + '|')) column += name + '|';
    }
    row += '\t' + column.substr(1, column.size() - 2);
  }
}

std::string row_of(const std::string& locale) {
  UErrorCode status = U_ZERO_ERROR;
  UDateFormat* format = udat_open(UDAT_SHORT, UDAT_SHORT, (locale + "@calendar=gregorian").c_str(),
                                  u"UTC", -1, nullptr, 0, &status);
  std::string row;
  if (U_FAILURE(status)) return row;
  append_columns(
      row, format, 0, 11,
      {UDAT_MONTHS, UDAT_SHORT_MONTHS, UDAT_STANDALONE_MONTHS, UDAT_STANDALONE_SHORT_MONTHS});
  append_columns(row, format, UCAL_SUNDAY, UCAL_SATURDAY, {UDAT_WEEKDAYS, UDAT_SHORT_WEEKDAYS});
  append_columns(row, format, 0, 1, {UDAT_AM_PMS});
  udat_close(format);
  return row;
}

}  // namespace

int main(int count, char** arguments) {
  std::map<std::string, std::string> tags_by_row;
  for (int32_t i = 0; i < uloc_countAvailable(); ++i) {
    std::string tag = uloc_getAvailable(i);
    const std::string row = row_of(tag);
    std::ranges::replace(tag, '_', '-');
    if (!row.empty()) tags_by_row[row] += tag + ' ';
  }
  u_cleanup();
  std::string code =
      "#include <string_view>\nnamespace alloy::tables {\nusing namespace std::literals;\n"
      "extern const std::string_view date_names;\n"
      "constinit const std::string_view date_names = R\"table(";
  for (const auto& [row, tags] : tags_by_row) code += ' ' + tags + row + '\n';
  code += ")table\"sv;\n}\n";
  std::FILE* out = count == 2 && !tags_by_row.empty() ? std::fopen(arguments[1], "w") : nullptr;
  if (out == nullptr) return 1;
  const bool is_written = std::fputs(code.c_str(), out) >= 0;
  return std::fclose(out) == 0 && is_written ? 0 : 1;
}
