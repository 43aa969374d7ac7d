// Reads and parses the small text files of procfs and sysfs, wherever these are mounted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::kernel {

// The file systems that collectors read.
struct Paths {
  std::string proc = "/proc";
  std::string sys = "/sys";
  std::string root = "/";
  std::string udev = "/run/udev/data";

  std::string in_proc(std::string_view name) const { return join(proc, name); }
  std::string in_sys(std::string_view name) const { return join(sys, name); }
  std::string in_root(std::string_view name) const { return join(root, name); }
  std::string in_udev(std::string_view name) const { return join(udev, name); }
  // Removes the prefix `root` from a mount point.
  std::string without_root(std::string_view mount_point) const;

  static std::string join(std::string_view folder, std::string_view name);
};

// Returns the result of a collector that has nothing to report on this machine.
std::unexpected<Error> no_data();
bool is_no_data(const Error& error);

// Returns the whole file. A missing file is an error unless the caller treats it as "no data".
Result<std::string> read_text(const std::string& path);
// Returns the whole file, or the error no_data() if the file is missing.
Result<std::string> read_text_or_no_data(const std::string& path);
// Returns the trimmed content of a sysfs attribute, or nothing if it can't be read, which is
// common.
std::optional<std::string> read_attribute(const std::string& path);
std::string read_attribute_or_empty(const std::string& path);
// Like read_attribute(), but trims only newlines and keeps spaces.
std::optional<std::string> read_attribute_with_blanks(const std::string& path);
std::optional<uint64_t> read_count(const std::string& path);
std::optional<int64_t> read_integer(const std::string& path);
// Like read_count(), but fails if there is no number.
Result<uint64_t> require_count(const std::string& path);

bool exists(const std::string& path);
bool is_directory(const std::string& path);
// Returns the sorted names in a directory, or an empty list if it can't be read.
std::vector<std::string> entries(const std::string& path);
// Returns the sorted names in a directory, or the error no_data() if it is missing.
Result<std::vector<std::string>> entries_or_no_data(const std::string& path);
// Returns the number after the prefix, such as 7 for "cpu7". Returns nothing unless only digits
// follow.
std::optional<uint64_t> number_behind(std::string_view name, std::string_view prefix);

// These functions parse the whole text as a number, which is decimal unless the name says
// otherwise.
std::optional<uint64_t> to_count(std::string_view text);
std::optional<int64_t> to_integer(std::string_view text);
std::optional<uint64_t> to_hexadecimal(std::string_view text);  // The prefix "0x" is optional.
std::optional<double> to_double(std::string_view text);
// Returns 0 for texts that aren't numbers.
double to_double_or_zero(std::string_view text);

// Splits the text at runs of whitespace.
std::vector<std::string_view> words(std::string_view text);
// Calls each(line) for every line of the text. The last line needs no newline.
template <class Each>
void for_each_line(std::string_view text, Each each) {
  while (!text.empty()) {
    const size_t end = text.find('\n');
    each(text.substr(0, end));
    if (end == std::string_view::npos) return;
    text.remove_prefix(end + 1);
  }
}

}  // namespace alloy::kernel
