#include "components/shared/file_tail/rotation/archives.h"

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

#include "components/shared/file_tail/decoding/zero_runs.h"
#include "components/shared/file_tail/mounts/mount_watch.h"

namespace alloy::file_tail {
namespace {

struct Ending {
  std::string_view text;
  Compression compression;
  std::string_view first_bytes;
};
constexpr std::array endings = {Ending{".gz", Compression::gz, "\x1f\x8b\x08"},
                                Ending{".bz2", Compression::bz2, "BZh"},
                                Ending{".zst", Compression::zstd, "\x28\xb5\x2f\xfd"}};

bool has_name(const Listing& listing, std::string_view name) {
  return std::ranges::binary_search(listing, name, {}, &DirectoryEntry::name);
}

// Splits a file name into the name without the compression suffix, and the format.
std::pair<std::string_view, Compression> split_ending(std::string_view name) {
  for (const auto& [ending, compression, first_bytes] : endings)
    if (name.ends_with(ending)) return {name.substr(0, name.size() - ending.size()), compression};
  return {name, Compression::none};
}

// Tells whether a folder has rotated files of the log. logrotate's .backup files don't count.
bool has_rotated(const RotationContext& around, const Listing& listing, std::string_view original) {
  const auto is_rotated = [&](std::string_view name) {
    return around.fits(original, split_ending(name).first) && !name.ends_with(".backup");
  };
  return !around.pick(listing, original, is_rotated).empty();
}

// Links to network mounts are ignored, because an access there may hang and block the log itself.
bool is_linked_olddir(const std::string& folder, const DirectoryEntry& entry) {
  return entry.is_link && is_named_for_rotated(entry.name) && !entry.name.contains('.') &&
         !HangingMounts(MountWatch::real_system().list()).concern(folder + entry.name);
}

bool adds_only_date(std::string_view original, std::string_view name) {
  const auto digits = [](std::string_view text) {
    return std::ranges::count_if(text, [](char c) { return c >= '0' && c <= '9'; });
  };
  const auto added = digits(name) - digits(original);
  return added >= 8 && added <= 14 && added % 2 == 0 && is_clearly_rotated_name(original, name);
}

// Returns the latest time at which the content may have changed, because some programs store only
// seconds or microseconds.
int64_t latest_change(const FileInfo& info) {
  int64_t time = info.modified_ns;
  for (const int64_t kept : {second_ns, second_ns / 1'000'000})
    if (time % kept == 0) time += kept - 1;
  return time;
}

// Tells whether the archive's original still exists. The content is compared, because a plain file
// with that name may be left over from before compression was enabled.
bool is_beside_its_original(const FoundFile& archive) {
  std::string original(split_ending(archive.path).first);
  if (archive.path.ends_with(".s")) original.back() = 'u';  // svlogd calls the original *.u.
  if (original == archive.path) return false;
  const auto plain = open_file(original);
  if (!plain) return false;
  if (has_writer(archive.file.get()) == true) return true;
  ArchiveReader reader(archive);
  constexpr int64_t compared_bytes_max = int64_t{1} << 20;
  if (archive.info.size > compared_bytes_max)
    return Head::of(reader.beginning()).matches(plain->get());
  const FoundFile content = reader.content();
  return reader.has_failed() || is_beginning_of(content, plain->get());
}

Result<> write_at(int descriptor, std::string_view text, int64_t position) {
  while (!text.empty()) {
    const ssize_t size = ::pwrite(descriptor, text.data(), text.size(), position);
    if (size < 0) return std::unexpected(Error::from_errno("write"));
    text.remove_prefix(static_cast<size_t>(size));
    position += size;
  }
  return {};
}

// Creates an unnamed file, which is deleted when its descriptor is closed.
Result<Descriptor> make_nameless(const std::string& folder) {
  Descriptor file(open_nameless_file(folder));
  if (file) return file;
  std::string path = folder + "/unpacked.XXXXXX";
  file = Descriptor(::mkostemp(path.data(), O_CLOEXEC));
  if (!file) return std::unexpected(Error::from_errno("make a file in " + folder));
  ::unlink(path.c_str());
  return file;
}

}  // namespace

std::vector<Archive> find_archives(const RotationContext& around, int64_t written_after_ns,
                                   int64_t or_made_after_ns) {
  std::vector<Archive> found;
  for (const std::string& path : around.paths) {
    const std::string folder = folder_of(path);
    const std::string_view name = name_in(path);
    const auto pick = [&](const Listing& listing) {
      return around.pick(listing, name, [&](std::string_view other) {
        const auto [original, compression] = split_ending(other);
        if (compression == Compression::none) return is_clearly_rotated_name(name, other);
        return original == name || around.fits(name, original);
      });
    };
    const auto is_wanted = [&](const FoundFile& file) {
      return (latest_change(file.info) > written_after_ns ||
              file.info.born_ns > or_made_after_ns) &&
             compression_of(file) != Compression::none && !is_beside_its_original(file);
    };
    for (FoundFile& file : open_all(around.directories, folder, pick, is_wanted)) {
      const auto is_it = [&](const Archive& other) {
        return other.file.info.inode == file.info.inode;
      };
      if (std::ranges::any_of(found, is_it)) continue;
      file.info.modified_ns = latest_change(file.info);
      const Compression compression = compression_of(file);
      found.push_back({std::move(file), compression});
    }
  }
  std::ranges::sort(found, {},
                    [](const Archive& archive) { return archive.file.info.modified_ns; });
  return found;
}

bool begins_archive(const FoundFile& part, int64_t written_ns, const RotationContext& around) {
  const int64_t size = part.text_size();
  if (size < int64_t{Head::size_max}) return false;
  const Identity text{.head = Head::of_file(part.bytes(), size),
                      .print = Print::of_file(part.bytes(), size)};
  return std::ranges::any_of(find_archives(around, written_ns - 1), [&](const Archive& archive) {
    return archive.file.info.modified_ns == written_ns &&
           ArchiveReader(archive.file).has_content_of(text);
  });
}

std::vector<int64_t> find_streams(const Archive& archive, const std::function<bool()>& is_stopped) {
  constexpr size_t step = size_t{256} << 10;
  const std::string_view magic =
      std::ranges::find(endings, archive.compression, &Ending::compression)->first_bytes;
  std::vector<int64_t> found;
  std::string piece(step + magic.size() - 1, '\0');
  for (int64_t begin = 0; begin < archive.file.info.size && !is_stopped(); begin += int64_t{step}) {
    const ssize_t size = archive.file.bytes().read(piece.data(), piece.size(), begin);
    const std::string_view bytes(piece.data(), static_cast<size_t>(std::max<ssize_t>(size, 0)));
    for (size_t at = bytes.find(magic); at != bytes.npos; at = bytes.find(magic, at + 1))
      found.push_back(begin + static_cast<int64_t>(at));
  }
  return found;
}

std::string behind_links(std::string path) {
  constexpr int links_max = 8;
  for (int i = 0; i < links_max; ++i) {
    std::error_code error;
    const std::filesystem::path target = std::filesystem::read_symlink(path, error);
    if (error) break;
    path = target.is_absolute() ? target.string() : folder_of(path) + target.string();
  }
  return path;
}

bool is_named_for_rotated(std::string_view folder) {
  return std::ranges::any_of(std::array{"old", "archive", "rotate", "backup"},
                             [&](const char* word) { return folder.starts_with(word); });
}

bool is_in_inner_folder(const std::string& path, const RotationContext& around) {
  const std::string folder = folder_of(path);
  const std::string& own = around.paths.front();
  return std::ranges::count(around.paths, folder, folder_of) > 0 && folder != folder_of(own) &&
         folder != folder_of(behind_links(own));
}

bool is_in_unproven_folder(const std::string& path, const RotationContext& around) {
  const std::string folder = folder_of(path);
  return is_in_inner_folder(path, around) &&
         !is_named_for_rotated(name_in(folder.substr(0, folder.size() - 1)));
}

RotationContext find_context(Directories& directories, const std::string& path) {
  RotationContext around{directories, {path}};
  if (const std::string target = behind_links(path); target != path) {
    around.paths.push_back(target);
    // For a link that moves from one dated file to the next, the name without the date is added.
    for (const std::string& name : original_names(name_in(target))) {
      if (!adds_only_date(name, name_in(target)) || inspect(folder_of(target) + name)) continue;
      around.paths.push_back(folder_of(target) + name);
      break;
    }
  }
  const std::string folder = folder_of(around.paths.back());
  const std::string name(name_in(around.paths.back()));
  const auto beside = directories.list(folder);
  if (name == "current" && has_rotated(around, *beside, "@")) around.paths.push_back(folder + "@");
  constexpr int folders_max = 100;
  int count = 0;
  for (const DirectoryEntry& entry : *beside) {
    if (!entry.is_folder && !is_linked_olddir(folder, entry)) continue;
    if (!is_named_for_rotated(entry.name) && ++count > folders_max) continue;
    const auto listing = directories.list(folder + entry.name);
    // Empty folders for rotated files count too, to see the first copy before the log is truncated.
    const bool awaits_first = listing->empty() && is_named_for_rotated(entry.name);
    // If a log with the same name exists there, the rotated files belong to it.
    if (awaits_first ||
        (!has_name(*listing, name) && has_rotated(around.with_similar_names(), *listing, name)))
      around.paths.push_back(folder + entry.name + "/" + name);
  }
  return around;
}

std::vector<std::string> original_paths(const std::string& rotated) {
  const std::string beside = rotated.substr(0, rotated.rfind('/') + 1);
  const std::string above = beside.substr(0, beside.rfind('/', beside.size() - 2) + 1);
  std::vector<std::string> paths;
  const std::vector<std::string> names = possible_original_names(name_before_compression(rotated));
  for (const std::string& folder : {beside, above})
    for (const std::string& name : names) paths.push_back(folder + name);
  return paths;
}

size_t count_rotated(Directories& directories, const std::string& path) {
  size_t count = 0;
  const RotationContext around = find_context(directories, path).with_similar_names();
  for (const std::string& each : around.paths) {
    const std::string_view original = name_in(each);
    const auto is_rotated = [&](std::string_view other) {
      const std::string_view name = split_ending(other).first;
      return around.fits(original, name) || (name == original && name != other);
    };
    count += around.pick(*directories.list(folder_of(each)), original, is_rotated).size();
  }
  return count;
}

std::string_view name_before_compression(std::string_view path) {
  return split_ending(name_in(path)).first;
}

Compression compression_by_name(std::string_view path) { return split_ending(path).second; }

Compression compression_of(const FoundFile& file) {
  // An archive that ends in ".tmp" is ignored until it has its final name.
  const Compression named = compression_by_name(file.path);
  if (named != Compression::none || file.path.ends_with(".tmp") || !is_archive(file.file.get()))
    return named;
  for (const Ending& ending : endings)
    if (Head::of(ending.first_bytes).matches(file.file.get())) return ending.compression;
  return Compression::none;
}

bool is_archive(int descriptor) {
  using namespace std::string_view_literals;
  constexpr std::array beginnings = {"\x1f\x8b\x08"sv, "\xfd\x37zXZ\0"sv, "\x28\xb5\x2f\xfd"sv,
                                     "PK\x03\x04"sv};
  char bytes[10];
  const ssize_t size = ::pread(descriptor, bytes, sizeof bytes, 0);
  if (size <= 0) return false;
  const std::string_view text(bytes, static_cast<size_t>(size));
  if (text.starts_with("BZh") && text.substr(4) == "1AY&SY") return true;
  return std::ranges::any_of(beginnings,
                             [&](auto beginning) { return text.starts_with(beginning); });
}

bool is_being_shredded(int descriptor) {
  std::string text(Head::size_max, '\0');
  const ssize_t size = ::pread(descriptor, text.data(), text.size(), 0);
  text.resize(static_cast<size_t>(std::max<ssize_t>(size, 0)));
  const auto is_noise = [](unsigned char c) { return c > 0 && c < 0x1b && (c < '\t' || c > '\r'); };
  if (std::ranges::none_of(text, is_noise)) return false;
  const auto info = inspect(descriptor);
  const std::string path = real_path_of(descriptor);
  return info && std::ranges::any_of(endings, [&](const Ending& ending) {
           const auto archive = open_found(path + std::string(ending.text));
           return archive && archive->info.born_ns >= info->born_ns &&
                  !Head::of(ArchiveReader(*archive).beginning()).matches(descriptor);
         });
}

ArchiveReader::ArchiveReader(Archive archive)
    : archive_(std::move(archive)),
      source_(ByteSource::create(archive_.file.file.get(), archive_.compression, TarHeaders::kept,
                                 archive_.packed)),
      beginning_(inflate(0, Head::size_max)) {}

ArchiveReader::ArchiveReader(const FoundFile& file, Range packed)
    : ArchiveReader(Archive{{file.path, Descriptor(::dup(file.file.get())), file.info},
                            compression_of(file),
                            packed}) {}

// Returns the available data. It is shorter at the end of the file or if it is damaged.
std::string ArchiveReader::inflate(int64_t position, size_t size) {
  std::string text(size, '\0');
  const auto got = source_->read(position, text);
  has_failed_ |= !got;
  text.resize(got.value_or(0));
  return text;
}

bool ArchiveReader::has_content_of(const Identity& content) {
  const auto size = static_cast<size_t>(content.head.size());
  const Print print = content.print;
  // If a hole has been punched into the beginning, only the last bytes are compared.
  const bool has_hole =
      print.bits() != 0 && beginning_.starts_with(std::string(zero_run_min, '\0'));
  if (content.head.empty() || (Head::of(beginning_.substr(0, size)) != content.head && !has_hole))
    return false;
  if (print.bits() == 0) return true;
  const int64_t compared = Head(print.bits()).size();
  return Print::of(inflate(print.end() - compared, static_cast<size_t>(compared)), print.end()) ==
         print;
}

// gzip stores the uncompressed size in the last 32 bits of the file.
std::optional<uint32_t> ArchiveReader::size_written() const {
  std::array<unsigned char, 4> bytes = {};
  const int64_t end = std::min(archive_.file.info.size, archive_.packed.end);
  if (archive_.compression != Compression::gz ||
      ::pread(archive_.file.file.get(), bytes.data(), bytes.size(), end - 4) != 4)
    return std::nullopt;
  uint32_t size = 0;
  for (const unsigned char byte : std::views::reverse(bytes)) size = size << 8 | byte;
  return size;
}

Result<size_t> ArchiveReader::read(int64_t position, std::span<char> into) {
  const int64_t ending_at = *size_ - std::ssize(ending_);
  if (position >= *size_) return size_t{0};
  if (position >= ending_at)
    return ending_.copy(into.data(), into.size(), static_cast<size_t>(position - ending_at));
  if (position + std::ssize(into) <= std::ssize(beginning_))
    return beginning_.copy(into.data(), into.size(), static_cast<size_t>(position));
  return source_->read(position, into);
}

FoundFile ArchiveReader::content(const std::function<bool()>& is_stopped) {
  constexpr size_t step = size_t{64} << 10;
  int64_t end = 0;
  // The pieces overlap, so that one of them contains the whole ending of the text.
  for (int64_t at = 0; !size_; at += int64_t{step - Head::size_max}) {
    const std::string piece = inflate(at, step);
    const int64_t text = size_of_text(Bytes(piece), std::ssize(piece));
    if (text > 0 && at + text > end) {
      end = at + text;
      const auto kept = std::min(static_cast<size_t>(text), Head::size_max);
      ending_ = piece.substr(static_cast<size_t>(text) - kept, kept);
    }
    if (piece.size() < step || is_stopped()) size_ = end;
  }
  FileInfo info = archive_.file.info;
  info.size = *size_;
  info.born_ns = info.modified_ns;
  info.is_birth_known = true;
  const auto times = inspect(archive_.file.file.get());
  const bool has_kept_time = times && times->is_birth_known && times->modified_ns < times->born_ns;
  return {.path = archive_.file.path,
          .info = info,
          .packed = this,
          .kept_time_ns = has_kept_time ? times->modified_ns : 0};
}

Result<FoundFile> ArchiveReader::unpack(int64_t position, const std::string& folder,
                                        const std::function<bool()>& is_stopped) {
  constexpr size_t step = size_t{256} << 10;
  TRY(Descriptor out, make_nameless(folder));
  TRY(write_at(out.get(), beginning_, 0));
  const int64_t begin = std::max<int64_t>(position - int64_t{Print::size_max}, 0);
  // Allocating the space first detects a full disk before the work is done.
  const int64_t size_min = size_written().value_or(0);
  if (size_min > begin && ::posix_fallocate(out.get(), begin, size_min - begin) != 0)
    return fail("no room to unpack " + archive_.file.path, ErrorKind::full);
  std::string piece(step, '\0');
  // Earlier data is only decompressed, in steps, because it can be large.
  for (int64_t at = 0;;) {
    if (is_stopped()) return fail("stopped", ErrorKind::stopped);
    const int64_t end = at < begin ? std::min(at + int64_t{step}, begin) : at + int64_t{step};
    const auto wanted = static_cast<size_t>(end - at);
    TRY(const size_t size, source_->read(at, std::span(piece).first(wanted)));
    if (at >= begin) TRY(write_at(out.get(), {piece.data(), size}, at));
    at += static_cast<int64_t>(size);
    if (size < wanted) {
      if (::ftruncate(out.get(), at) != 0) return std::unexpected(Error::from_errno("truncate"));
      break;
    }
  }
  // The unpacked file gets the archive's modification time, which also counts as its birth time.
  const int64_t written = archive_.file.info.modified_ns;
  const timespec time{.tv_sec = written / second_ns, .tv_nsec = written % second_ns};
  const std::array times = {time, time};
  if (::futimens(out.get(), times.data()) != 0)
    return std::unexpected(Error::from_errno("set the time of a file"));
  // The file is reopened read-only, because the reader waits as long as any writer has it open.
  if (auto reading = open_file("/proc/self/fd/" + std::to_string(out.get())))
    out = *std::move(reading);
  TRY(FileInfo info, inspect(out.get()));
  info.born_ns = written;
  info.is_birth_known = true;
  return FoundFile{archive_.file.path, std::move(out), info};
}

}  // namespace alloy::file_tail
