#include "components/shared/file_tail/rotation/rotated_files.h"

#include <algorithm>
#include <charconv>

#include "components/shared/file_tail/rotation/archives.h"

namespace alloy::file_tail {
namespace {

constexpr std::string_view decimal_digits = "0123456789";
constexpr size_t counter_digits_max = 3;

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool has_digit(std::string_view text) { return std::ranges::any_of(text, is_digit); }

// Tells whether two characters belong to one word or to one number.
bool are_joined(char left, char right) {
  const auto is_letter = [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; };
  return (is_digit(left) && is_digit(right)) || (is_letter(left) && is_letter(right));
}

// Removes the digits at the beginning, and returns how many there were.
size_t skip_digits(std::string_view& text) {
  const size_t count = std::min(text.find_first_not_of(decimal_digits), text.size());
  text.remove_prefix(count);
  return count;
}

// Returns the word behind a date, as in 2024-01-31-size.
std::string_view word_behind_date(std::string_view text) {
  const size_t begin = text.find_last_not_of("abcdefghijklmnopqrstuvwxyz") + 1;
  const bool has_word =
      begins_with_date(text) && (text[begin - 1] == '-' || text[begin - 1] == '_');
  return has_word ? text.substr(begin) : std::string_view();
}

// Tells whether the text is a rotation suffix: a number, a date, "old" or "prev".
bool is_rotation_mark(std::string_view text) {
  if (text == "old" || text == "prev") return true;
  // logrotate gives this suffix to a file that a writer has created under the new name meanwhile.
  if (text.ends_with(".backup")) text.remove_suffix(std::string_view(".backup").size());
  text.remove_suffix(word_behind_date(text).size());
  return has_digit(text) && text.find_first_not_of("0123456789-_.:+TZ") == text.npos;
}

// Tells whether a text has a year, as web01-20240131 and 31Jan2024 do, and no extension.
bool has_year(std::string_view text) {
  if (text.contains('.')) return false;
  for (size_t at = text.find("20"); at != text.npos; at = text.find("20", at + 1))
    if (std::string_view rest = text.substr(at); skip_digits(rest) >= 4) return true;
  return false;
}

// runit, s6 and daemontools rename `current` to @, a time in 24 hexadecimal digits, and .s or .u.
bool is_supervised_name(std::string_view original, std::string_view name) {
  return original == "@" && name.size() == 27 && name.starts_with("@4") &&
         (name.ends_with(".s") || name.ends_with(".u"));
}

bool is_separator(char c) { return c == '.' || c == '-' || c == '_'; }

// Returns the original name in logback's name for a file that is about to be compressed: the name,
// a time in nanoseconds and ".tmp". Returns an empty text for other names.
std::string_view without_draft_mark(std::string_view name) {
  constexpr size_t digits_min = 10;
  if (!name.ends_with(".tmp")) return {};
  name.remove_suffix(std::string_view(".tmp").size());
  const size_t end = name.find_last_not_of("0123456789") + 1;
  return name.size() - end < digits_min ? std::string_view() : name.substr(0, end);
}

// Returns the common prefix of a file's name and the names of its rotated files.
std::string_view common_prefix(std::string_view name) {
  const size_t dot = name.rfind('.');
  return dot == 0 ? name : name.substr(0, dot);
}

// Returns the prefix and suffix that another file name adds to the log's, if they have a number.
std::optional<std::pair<std::string_view, std::string_view>> additions_to(std::string_view original,
                                                                          std::string_view name) {
  // A name ending in "~" is an editor's backup, which may have a number too.
  if (original.empty() || name.ends_with('~')) return std::nullopt;
  // The number in app.log.1 isn't an extension, so app.log.2 isn't a rotated file of it.
  const std::string_view stem = common_prefix(original);
  for (const auto part : {original, has_digit(original.substr(stem.size())) ? original : stem}) {
    for (size_t at = name.find(part); at != name.npos; at = name.find(part, at + 1)) {
      const std::string_view before = name.substr(0, at);
      const std::string_view behind = name.substr(at + part.size());
      if ((!before.empty() && are_joined(before.back(), part.front())) ||
          (!behind.empty() && are_joined(part.back(), behind.front())))
        continue;
      if (has_digit(before) || has_digit(behind)) return std::pair(before, behind);
    }
  }
  return std::nullopt;
}

// Returns all rotated files that `wanted` accepts, oldest first.
template <class Wanted>
std::vector<FoundFile> find_rotated(const RotationContext& around, Wanted wanted) {
  std::vector<FoundFile> found;
  for (const std::string& path : around.paths) {
    const std::string_view own = name_in(path);
    const auto pick = [&](const Listing& listing) {
      return around.pick(listing, own, [&](std::string_view name) {
        return around.fits(own, name) && compression_by_name(name) == Compression::none;
      });
    };
    std::ranges::move(open_all(around.directories, folder_of(path), pick, wanted),
                      std::back_inserter(found));
  }
  std::ranges::sort(found, {}, [](const FoundFile& file) {
    return std::pair(file.info.born_ns, file.info.inode.number);
  });
  // A file may be found twice: under the name of a link, and under that of the link's target.
  const auto twice =
      std::ranges::unique(found, {}, [](const FoundFile& file) { return file.info.inode; });
  found.erase(twice.begin(), twice.end());
  return found;
}

}  // namespace

bool RotationContext::fits(std::string_view original, std::string_view name) const {
  return is_rotated_name(original, name) || has_form_of(original, proven_name, name) ||
         (takes_similar_names && is_similar_name(original, name));
}

// A folder may have thousands of logs, so only names with a fitting prefix are examined.
Listing RotationContext::pick(const Listing& listing, std::string_view original,
                              const std::function<bool(std::string_view name)>& is_wanted) const {
  Listing picked;
  const std::string_view prefix = common_prefix(original);
  const std::string_view word = without_date(prefix);
  const bool may_be_dated = !prefix.empty() && !is_digit(prefix.front());
  const bool is_indexed =
      proven_name.empty() || proven_name.starts_with(prefix) ||
      (may_be_dated && is_digit(proven_name[0]) && without_date(proven_name).starts_with(word));
  for (const DirectoryEntry& entry : with_prefix(listing, is_indexed ? prefix : ""))
    if (entry.name.contains(prefix) && is_wanted(entry.name)) picked.push_back(entry);
  if (!is_indexed || !may_be_dated) return picked;
  const auto beginning = [&](auto* each) {
    return without_date(each->name).substr(0, word.size());
  };
  for (const DirectoryEntry* entry : std::ranges::equal_range(listing.dated, word, {}, beginning))
    if (is_wanted(entry->name)) picked.push_back(*entry);
  return picked;
}

bool begins_with_date(std::string_view text) {
  const bool has_century = text.starts_with("19") || text.starts_with("20");
  const size_t digits = skip_digits(text);
  if (digits >= 10 || (has_century && digits >= 8)) return true;
  if (!has_century || digits != 4 || text.empty()) return false;
  text.remove_prefix(1);
  return skip_digits(text) == 2;
}

std::string folder_of(const std::string& path) {
  return path.contains('/') ? path.substr(0, path.rfind('/') + 1) : "./";
}

std::string_view name_in(std::string_view path) { return path.substr(path.rfind('/') + 1); }

std::optional<FoundFile> open_found(const std::string& path) {
  auto file = open_file(path);
  if (!file) return std::nullopt;
  const auto info = inspect(file->get());
  if (!info || !info->is_regular) return std::nullopt;
  return FoundFile{path, *std::move(file), *info};
}

std::vector<FoundFile> open_all(Directories& directories, const std::string& folder,
                                const std::function<Listing(const Listing&)>& candidates,
                                const std::function<bool(const FoundFile&)>& is_wanted) {
  constexpr int attempts_max = 20;
  Listing listing = candidates(*directories.list(folder));
  for (int attempt = 1;; ++attempt) {
    std::vector<FoundFile> found;
    for (const DirectoryEntry& entry : listing)
      if (auto file = open_found(folder + entry.name); file && is_wanted(*file))
        found.push_back(*std::move(file));
    Listing now = candidates(*directories.list(folder));
    if (now == listing || attempt == attempts_max) return found;
    listing = std::move(now);
  }
}

bool is_rotated_name(std::string_view original, std::string_view name) {
  if (const std::string_view draft = without_draft_mark(name); !draft.empty()) {
    // In a temporary name for app.log.1, the counter and the time run together as one number.
    const bool is_number = is_separator(draft.back());
    return is_rotated_name(original, is_number ? name.substr(0, draft.size() + 1) : draft);
  }
  if (is_supervised_name(original, name)) return true;
  if (name.size() <= original.size()) return false;
  if (name.starts_with(original) && is_separator(name[original.size()]))
    return is_rotation_mark(name.substr(original.size() + 1)) ||
           has_year(name.substr(original.size() + 1));
  const size_t dot = original.rfind('.');
  if (dot == std::string_view::npos || dot == 0) return false;
  const std::string_view stem = original.substr(0, dot);
  const std::string_view extension = original.substr(dot);
  if (!name.starts_with(stem) || !name.ends_with(extension)) return false;
  // A number is no extension, so 10.0.0.2.1 isn't a rotated file of 10.0.0.1.
  if (std::ranges::all_of(extension.substr(1), is_digit)) return false;
  name.remove_prefix(stem.size());
  name.remove_suffix(extension.size());
  return name.size() > 1 && is_separator(name.front()) && is_rotation_mark(name.substr(1));
}

bool is_clearly_rotated_name(std::string_view original, std::string_view name,
                             std::string_view proven) {
  if (has_form_of(original, proven, name)) return true;
  if (!is_rotated_name(original, name)) return false;
  if (is_supervised_name(original, name)) return true;
  if (name.ends_with(".backup") || !without_draft_mark(name).empty()) return true;
  const bool is_behind = name.starts_with(original);
  std::string_view mark = name.substr(is_behind ? original.size() : original.rfind('.'));
  const char separator = mark.front();
  mark.remove_prefix(1);
  // A word after the date is either the rotation's reason or the name of another log.
  const std::string_view word = word_behind_date(mark.substr(0, name.size() - original.size() - 1));
  if (!word.empty()) return word == "size" || word == "time";
  if (is_behind && !is_rotation_mark(mark)) return false;
  if (mark.starts_with("old") || mark.starts_with("prev") || begins_with_date(mark)) return true;
  // worker.log-2 is as likely to be a log of its own as worker-2.log.
  return is_behind && separator == '.' && skip_digits(mark) <= counter_digits_max && mark.empty();
}

bool has_form_of(std::string_view original, std::string_view proven, std::string_view name) {
  const auto form = additions_to(original, proven);
  const auto added = form ? additions_to(original, name) : std::nullopt;
  return added && have_same_scheme(form->first, added->first) &&
         have_same_scheme(form->second, added->second);
}

bool is_similar_name(std::string_view original, std::string_view name) {
  const auto added = additions_to(original, name);
  if (!added) return false;
  auto [before, behind] = *added;
  if (!before.empty())
    return !is_digit(original.front()) && is_digit(before.front()) && is_rotation_mark(before) &&
           name.ends_with(original);
  // A word after the base name means a different log, as in app-error.log.1.
  if (is_separator(behind.front())) behind.remove_prefix(1);
  return name.starts_with(original) || is_digit(behind.front());
}

std::optional<Counter> counter_in(std::string_view original, std::string_view name) {
  const auto added = additions_to(original, name);
  if (!added || has_digit(added->first)) return std::nullopt;
  const std::string_view number = added->second.substr(added->second.find_first_of(decimal_digits));
  std::string_view rest = number;
  Counter counter{.digits = skip_digits(rest)};
  if (counter.digits > counter_digits_max || has_digit(rest)) return std::nullopt;
  std::from_chars(number.data(), rest.data(), counter.value);
  return counter;
}

bool have_same_scheme(std::string_view left, std::string_view right) {
  if (is_supervised_name("@", left)) return is_supervised_name("@", right);
  while (true) {
    const size_t left_digits = skip_digits(left);
    const size_t right_digits = skip_digits(right);
    // The numbers may differ by one digit in length, as when a counter goes from 9 to 10.
    if ((left_digits == 0) != (right_digits == 0) ||
        std::max(left_digits, right_digits) > std::min(left_digits, right_digits) + 1)
      return false;
    if (left.empty() || right.empty()) return left == right;
    if (left.front() != right.front()) return false;
    left.remove_prefix(1);
    right.remove_prefix(1);
  }
}

std::vector<std::string> original_names(std::string_view rotated) {
  std::vector<std::string> names;
  const auto add = [&](std::string name) {
    if (is_rotated_name(name, rotated)) names.push_back(std::move(name));
  };
  if (is_supervised_name("@", rotated)) return {"current"};
  const size_t dot = rotated.rfind('.');
  for (size_t i = 1; i < rotated.size(); ++i) {
    if (!is_separator(rotated[i])) continue;
    const std::string stem(rotated.substr(0, i));
    add(stem);
    if (dot != std::string_view::npos && i < dot) add(stem + std::string(rotated.substr(dot)));
  }
  return names;
}

std::vector<std::string> possible_original_names(std::string_view rotated) {
  std::vector<std::string> names = original_names(rotated);
  for (size_t size = rotated.size(); size-- > 1;)
    for (const auto part : {rotated.substr(0, size), rotated.substr(rotated.size() - size)})
      if (!is_separator(part.front()) && !is_separator(part.back()) &&
          std::ranges::count(names, part) == 0 && is_similar_name(part, rotated))
        names.emplace_back(part);
  return names;
}

std::optional<FoundFile> find_renamed(const RotationContext& around, const Identity& identity) {
  const auto pick = [&](const Listing& listing) {
    Listing picked;
    for (const DirectoryEntry& entry : listing)
      if (entry.inode == identity.inode.number) picked.push_back(entry);
    return picked;
  };
  for (const std::string& path : around.paths) {
    std::vector<FoundFile> found =
        open_all(around.directories, folder_of(path), pick,
                 [&](const FoundFile& file) { return is_same_file(file, identity); });
    if (!found.empty()) return std::move(found.front());
  }
  return std::nullopt;
}

Neighbours::Neighbours(RotationContext around) : around_(std::move(around)) {
  for (const std::string& path : around_.paths) {
    const std::string folder = folder_of(path);
    for (const DirectoryEntry& entry : *around_.directories.list(folder))
      paths_.emplace(entry.inode, folder + entry.name);
  }
}

std::optional<FoundFile> Neighbours::find(const Identity& identity) const {
  const auto known = paths_.find(identity.inode.number);
  if (known != paths_.end()) {
    auto found = open_found(known->second);
    if (found && is_same_file(*found, identity)) return found;
  }
  return find_renamed(around_, identity);
}

bool is_same_file(const FoundFile& found, const Identity& identity) {
  const FileInfo& info = found.info;
  if (info.inode.number != identity.inode.number) return false;
  // Device numbers may change at a reboot, so a matching beginning is then enough.
  const bool is_same_inode = info.inode == identity.inode;
  const bool is_birth_known = info.is_birth_known && identity.born_ns != 0;
  if (is_same_inode && is_birth_known && info.born_ns != identity.born_ns) return false;
  if (identity.head.empty())
    return is_same_inode && (is_birth_known || info.born_ns <= identity.born_max_ns);
  // A file that is shorter than the part that was read has been truncated.
  if (info.size < identity.print.end()) return false;
  return identity.describes(found.bytes());
}

std::optional<FoundFile> choose_copy(std::vector<FoundFile> copies, const CopyWanted& wanted) {
  if (copies.empty()) return std::nullopt;
  const auto first = std::ranges::find_if(
      copies, [&](const FoundFile& file) { return file.info.born_ns >= wanted.since_ns; });
  return std::move(first == copies.end() ? copies.back() : *first);
}

std::optional<FoundFile> find_copy(const RotationContext& around, const CopyWanted& wanted,
                                   const std::function<bool(const FoundFile&)>& is_alike) {
  const auto is_copy = [&](const FoundFile& file) {
    return file.info.inode != wanted.except && file.info.size >= wanted.size_min && is_alike(file);
  };
  return choose_copy(find_rotated(around, is_copy), wanted);
}

std::vector<FoundFile> find_between(const RotationContext& around, int64_t after_ns,
                                    int64_t before_ns) {
  return find_rotated(around, [&](const FoundFile& file) {
    return file.info.born_ns >= after_ns && file.info.born_ns <= before_ns;
  });
}

int64_t common_end(Bytes left, Bytes right, int64_t from, int64_t limit) {
  constexpr int64_t step = int64_t{64} << 10;
  std::vector<char> a(step);
  std::vector<char> b(step);
  while (from < limit) {
    const auto wanted = static_cast<size_t>(std::min(step, limit - from));
    const ssize_t size = left.read(a.data(), wanted, from);
    const ssize_t other = size > 0 ? right.read(b.data(), static_cast<size_t>(size), from) : 0;
    if (other <= 0) break;
    const auto equal = std::mismatch(a.begin(), a.begin() + other, b.begin()).first - a.begin();
    from += equal;
    if (equal < size) break;
  }
  return from;
}

bool begin_alike(Bytes left, Bytes right, int64_t size) {
  const int64_t compared = std::min(size, int64_t{1} << 20);
  return Print::of_file(left, size) == Print::of_file(right, size) &&
         common_end(left, right, 0, compared) >= compared;
}

bool may_be_copy_of(const FileInfo& copy, const FileInfo& original) {
  return !copy.is_birth_known || copy.born_ns >= original.born_ns;
}

bool is_beginning_of(const FoundFile& part, Bytes whole) {
  return begin_alike(part.bytes(), whole, part.text_size());
}

bool ends_line_at(const FoundFile& file, int64_t offset) {
  char last[2] = {};
  return file.bytes().read(last, sizeof last, offset - 2) == sizeof last &&
         (last[1] == '\n' || (last[0] == '\n' && last[1] == '\0'));
}

bool has_content_of(const FoundFile& found, const Identity& identity) {
  return !identity.head.empty() && found.info.size >= identity.print.end() &&
         identity.describes(found.bytes());
}

}  // namespace alloy::file_tail
