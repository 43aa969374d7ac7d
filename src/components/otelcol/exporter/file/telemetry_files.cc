#include "components/otelcol/exporter/file/telemetry_files.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <filesystem>
#include <sys/stat.h>

#include <fmt/format.h>
#include <zstd.h>

#include "base/protobuf.h"
#include "components/otelcol/shared/exporting/otlp_json_text.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "net/http/body_codec.h"
#include "signals/otlp/messages.h"
#include "text/patterns/path_part.h"

namespace alloy::otelcol::exporter_file {
namespace {

constexpr uint64_t bytes_in_megabyte = uint64_t{1} << 20;
constexpr int64_t megabytes_usual = 100;
constexpr int level_usual = 3;  // The default level of zstd.

std::optional<Rotation> rotation_of(const Arguments& arguments) {
  if (!arguments.rotation) return std::nullopt;
  const RotationArguments& a = *arguments.rotation;
  const int64_t megabytes = a.max_megabytes > 0 ? a.max_megabytes : megabytes_usual;
  return Rotation{.bytes_max = static_cast<uint64_t>(megabytes) * bytes_in_megabyte,
                  .days_max = a.max_days,
                  .backups_max = a.max_backups,
                  .uses_local_time = a.localtime};
}

// A batch's resources, grouped by an attribute's value; those without it go to `others`.
struct Sorted {
  std::map<std::string, std::string> groups;
  std::string others;
};
template <class Item>
Sorted sort_by(const std::string& attribute, std::string_view encoded) {
  Sorted sorted;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  for (const auto& resource : telemetry.read().resources) {
    const otlp::AnyValue* value = resource.read().resource.read().attributes.find(attribute);
    const bool is_named = value != nullptr && value->is(otlp::AnyKind::text);
    std::string& group = is_named ? sorted.groups[std::string(value->as_text())] : sorted.others;
    protobuf::append_bytes_field(group, 1, resource.encoded());
  }
  return sorted;
}

Sorted sort_by(const std::string& attribute, const otlp::Batch& batch) {
  switch (batch.signal) {
    case otlp::Signal::traces:
      return sort_by<otlp::Span>(attribute, batch.encoded);
    case otlp::Signal::metrics:
      return sort_by<otlp::Metric>(attribute, batch.encoded);
    case otlp::Signal::logs:
      return sort_by<otlp::LogRecord>(attribute, batch.encoded);
  }
  return {};
}

// Creates the output folder. With `group_by`, a group's folder is only made with its file.
Result<> create_folders(const Arguments& arguments) {
  const std::string& digits = arguments.directory_permissions;
  mode_t mode = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), mode, 8);
  if (error != std::errc() || *end != '\0' || mode > 0777)
    return fail("directory_permissions must be an octal number up to 0777");
  const std::string path = arguments.path.substr(
      0, arguments.has_groups() ? arguments.path.find('*') : std::string::npos);
  for (size_t at = path.find('/', 1); at != std::string::npos; at = path.find('/', at + 1)) {
    const std::string folder = path.substr(0, at);
    if (::mkdir(folder.c_str(), mode) != 0 && errno != EEXIST)
      return std::unexpected(Error::from_errno("mkdir " + folder));
  }
  return {};
}

// Returns one zstd frame that states the size of its content, as net::pack_body() does.
Result<std::string> compress_in_pieces(const OtlpJsonText& json, int level, OutputBudget& budget) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (zstd == nullptr) return fail("no memory to compress a record", ErrorKind::full);
  ZSTD_CCtx_setParameter(zstd.get(), ZSTD_c_compressionLevel, std::max(level, 1));
  ZSTD_CCtx_setPledgedSrcSize(zstd.get(), json.size());
  OutputText frame(budget);
  std::string buffer(ZSTD_CStreamOutSize(), '\0');
  bool is_good = true;
  const auto compress = [&](std::string_view piece, ZSTD_EndDirective step) {
    ZSTD_inBuffer in = {piece.data(), piece.size(), 0};
    for (size_t left = 1; is_good && (step == ZSTD_e_end ? left > 0 : in.pos < in.size);) {
      ZSTD_outBuffer out = {buffer.data(), buffer.size(), 0};
      left = ZSTD_compressStream2(zstd.get(), &out, &in, step);
      is_good = ZSTD_isError(left) == 0 && frame.add({buffer.data(), out.pos});
    }
  };
  json.pass_on([&](std::string_view piece) { compress(piece, ZSTD_e_continue); });
  compress({}, ZSTD_e_end);
  if (!is_good) return fail("a record is too large to be compressed", ErrorKind::invalid);
  return frame.take();
}

Result<> write_with_length(RotatedFile& file, Result<std::string> made) {
  TRY(std::string content, std::move(made));
  auto size = static_cast<uint32_t>(content.size());
  if constexpr (std::endian::native == std::endian::little) size = std::byteswap(size);
  content.insert(0, reinterpret_cast<const char*>(&size), sizeof size);
  return file.write(content);
}

}  // namespace

Result<> TelemetryFiles::configure(const Arguments& arguments) {
  const MutexLock lock(mutex_);
  const std::optional<Rotation> rotation = rotation_of(arguments);
  if (arguments.create_directory) TRY(create_folders(arguments));
  if (!arguments.has_groups() && !files_.contains(arguments.path)) {
    const size_t hash = std::hash<std::string>()(arguments.path);
    const bool stays = arguments.append || rotation || begun_.contains(hash);
    TRY(auto file, RotatedFile::open(arguments.path,
                                     stays ? RotatedFile::Start::append : RotatedFile::Start::empty,
                                     rotation, clock_));
    begun_.insert(hash);
    files_.clear();
    files_.emplace(arguments.path, Open{std::move(file)});
  } else if (arguments.has_groups() && arguments.path != arguments_.path) {
    files_.clear();
  }
  for (auto& [path, open] : files_) open.file->set_rotation(rotation);
  arguments_ = arguments;
  rotation_ = rotation;
  is_open_ = true;
  return {};
}

void TelemetryFiles::close() {
  const MutexLock lock(mutex_);
  files_.clear();
  is_open_ = false;
}

// The path keeps the configured prefix and suffix for any group name that a sender chooses.
Result<std::string> TelemetryFiles::path_of(std::string_view group) const {
  const size_t star = arguments_.path.find('*');
  const std::string prefix = arguments_.path.substr(0, star);
  const std::string suffix = arguments_.path.substr(star + 1);
  // Dots at the ends of the group name may form ".." with those around the path's "*".
  const std::string joined = fmt::format("{}{}{}", prefix.substr(prefix.rfind('/') + 1), group,
                                         suffix.substr(0, suffix.find('/')));
  if (!is_harmless_in_path(joined) || (group.contains('/') && !is_harmless_in_path(group))) {
    return fail(
        fmt::format("the group {} can't be part of a file's name", quote(abridged(group, 100))),
        ErrorKind::invalid);
  }
  return std::filesystem::path(fmt::format("{}{}{}", prefix.empty() ? "./" : prefix, group, suffix))
      .lexically_normal()
      .string();
}

Result<RotatedFile*> TelemetryFiles::file_at(const std::string& path) {
  const auto known = files_.find(path);
  if (known != files_.end()) {
    known->second.used_at = ++uses_;
    return known->second.file.get();
  }
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  const size_t hash = std::hash<std::string>()(path);
  const bool stays = arguments_.append || rotation_ || begun_.contains(hash);
  TRY(auto file,
      RotatedFile::open(path, stays ? RotatedFile::Start::append : RotatedFile::Start::empty,
                        rotation_, clock_));
  begun_.insert(hash);
  if (files_.size() >= static_cast<size_t>(arguments_.group_by->max_open_files)) {
    files_.erase(std::ranges::min_element(files_, {},
                                          [](const auto& entry) { return entry.second.used_at; }));
  }
  Open& opened = files_[path];
  opened = {.file = std::move(file), .used_at = ++uses_};
  return opened.file.get();
}

Result<> TelemetryFiles::write_to(const std::string& path, otlp::Signal signal,
                                  std::string_view encoded) {
  TRY(RotatedFile * file, file_at(path));
  const std::string& compression = arguments_.compression;
  const auto& parameters = arguments_.compression_params;
  const int level = parameters ? static_cast<int>(parameters->level) : level_usual;
  if (arguments_.format != "json")
    return write_with_length(*file, net::pack_body(compression, encoded, level));
  OtlpJsonText json(signal, encoded, limits_);
  if (json.fits_budget()) {
    std::string text = std::move(json).whole();
    if (compression.empty()) return file->write(text += '\n');
    return write_with_length(*file, net::pack_body(compression, text, level));
  }
  if (!compression.empty()) {
    OutputBudget budget(limits_.bytes_for_whole(encoded.size()));
    return write_with_length(*file, compress_in_pieces(json, level, budget));
  }
  return file->write(json.size() + 1, [&](const wire::TakePiece& take) {
    json.pass_on(take);
    take("\n");
  });
}

Result<TelemetryFiles::Outcome> TelemetryFiles::write(const otlp::Batch& batch) {
  const MutexLock lock(mutex_);
  if (!is_open_) return fail("the file is not open", ErrorKind::stopped);
  Outcome outcome;
  if (!arguments_.has_groups()) {
    TRY(write_to(arguments_.path, batch.signal, batch.encoded));
    outcome.written = batch.items;
    return outcome;
  }
  const Sorted sorted = sort_by(arguments_.group_by->resource_attribute, batch);
  outcome.dropped = otlp::count_items(batch.signal, sorted.others);
  std::optional<Error> problem;
  size_t number = 0;
  for (const auto& [name, encoded] : sorted.groups) {
    const size_t items = otlp::count_items(batch.signal, encoded);
    const Result<std::string> path = path_of(name);
    const Result<> result = pass_part(batch.delivery, {&arguments_, number++}, [&] {
      mutex_.assume_held();
      return path ? write_to(*path, batch.signal, encoded) : std::unexpected(path.error());
    });
    if (result) {
      outcome.written += items;
    } else {
      outcome.failed += items;
      // A retryable error takes precedence.
      if (!problem || problem->kind() == ErrorKind::invalid) problem = result.error();
    }
  }
  // A source with a Delivery retries the groups that a full disk has refused.
  const bool comes_again = problem && batch.delivery && problem->kind() == ErrorKind::full;
  if (comes_again || (problem && outcome.written == 0)) return std::unexpected(*std::move(problem));
  if (problem) outcome.problem = problem->message();
  return outcome;
}

Result<> TelemetryFiles::sync() {
  std::vector<int> unsynced;
  {
    const MutexLock lock(mutex_);
    for (auto& [path, open] : files_) {
      std::ranges::copy(open.file->take_unsynced(), std::back_inserter(unsynced));
    }
  }
  Result<> result;
  for (const int file : unsynced) {
    if (auto synced = sync_and_close(file); !synced) result = std::move(synced);
  }
  return result;
}

}  // namespace alloy::otelcol::exporter_file
