#include "components/shared/file_tail/start_position.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <unistd.h>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_detector.h"
#include "components/shared/file_tail/rotation/takeover.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {
namespace {

std::optional<int64_t> parse_position(const std::string& text) {
  int64_t position = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), position);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return std::max<int64_t>(position, 0);
}

// For a compressed file, Promtail and older releases of Grafana Alloy store a line count, and newer
// ones a byte offset. The number counts as an offset if a line ends there, unless it equals the
// total number of lines. Returns the byte offset, or nothing after a stop or an error.
std::optional<int64_t> unpacked_offset(Turn& turn, const FoundFile& file, int64_t number) {
  const auto source = ByteSource::create(file.file.get(), turn.settings->read.compression);
  std::string piece(size_t{64} << 10, '\0');
  int64_t size = 0;
  int64_t lines = 0;
  int64_t line_end = 0;
  std::optional<int64_t> behind_lines;
  bool ends_line = false;
  while (lines <= number) {
    if (turn.environment.is_stopped()) return std::nullopt;
    const auto read = source->read(size, piece);
    // Damaged data ends the text, but a disk error may be temporary and is retried.
    if (!read && read.error().kind() != ErrorKind::invalid) {
      turn.is_hindered = true;
      turn.report_once("failed to get file position", read.error().message());
      return std::nullopt;
    }
    const std::string_view text(piece.data(), read.value_or(0));
    for (size_t at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1)) {
      // In UTF-16LE, a zero belongs to the newline.
      const bool is_wide = at + 1 < text.size() && text[at + 1] == '\0' && (size + at) % 2 == 0;
      line_end = size + static_cast<int64_t>(at) + (is_wide ? 2 : 1);
      ends_line |= line_end == number;
      if (++lines == number) behind_lines = line_end;
    }
    size += std::ssize(text);
    if (text.size() < piece.size()) break;
  }
  if (lines + (size > line_end ? 1 : 0) == number) return size;
  return ends_line ? number : behind_lines.value_or(number);
}

bool is_beside_its_log(const std::string& path) {
  return std::ranges::any_of(original_names(name_in(path)), [&](const std::string& log) {
    return is_clearly_rotated_name(log, name_in(path)) && inspect(folder_of(path) + log);
  });
}

// Tells whether a target leaves out the old text of a quiet log that is still under its path.
bool skips_old_text(const Turn& turn, ReadMark quiet) {
  if (turn.settings->skips_first_quiet) return quiet.born_ns() <= turn.marks().first_run_ns();
  return turn.settings->tail_from_end && quiet.born_ns() <= turn.marks().new_since_ns();
}

// Tells whether another target reads the log's rotated file. That happens if a search came between
// the rotation and the next log, so that the file's target had no log to wait for.
bool has_other_reader(const Turn& turn, ReadMark quiet) {
  OpenFiles& open_files = turn.environment.open_files;
  const RotationContext around = find_context(turn.environment.directories, turn.key.path);
  const auto renamed = find_renamed(around, quiet.identity());
  const auto taking = open_files.lock_taking(renamed ? Compression::none : Compression::gz);
  if (renamed) return open_files.find_other(*renamed, turn.tail) != nullptr;
  const auto is_read = [&](const Archive& archive) {
    const std::shared_ptr<Tail> reader = open_files.find_other(archive.file, turn.tail);
    return reader != nullptr && reader->compression() != Compression::none &&
           ArchiveReader(archive.file).has_content_of(quiet.identity());
  };
  return std::ranges::any_of(find_archives(around, quiet.modified_ns()), is_read);
}

}  // namespace

int64_t published_position(const PositionsFile& positions, const PositionKey& key) {
  const auto text = positions.get(key);
  if (!text) return ReadMark::unpublished;
  // An invalid position becomes a value that matches no file's stored read offset.
  return parse_position(*text).value_or(std::numeric_limits<int64_t>::min());
}

int64_t stored_position(const Turn& turn) {
  const PositionsFile& positions = turn.environment.positions;
  int64_t offset = published_position(positions, turn.key);
  if (offset <= 0 && turn.settings->has_legacy_positions)
    offset = published_position(positions, {turn.key.path, "{}"});
  return std::max<int64_t>(offset, 0);
}

bool may_have_unread_archive(std::span<const ReadMark> marks) {
  return std::ranges::any_of(marks, [&](ReadMark archive) {
    if (archive.is_finished() || archive.is_archive_delivered()) return false;
    // Earlier releases only stored the record that FileChain::mark_text() makes for long content.
    return std::ranges::none_of(marks, [&](ReadMark text) {
      return text.is_only_known() && text.inode() == archive.inode() &&
             text.print().end() <= archive.offset();
    });
  });
}

bool take_quiet_marks(Turn& turn, const FoundFile* at_path) {
  const int64_t position = published_position(turn.environment.positions, turn.key);
  if (turn.environment.quiet == nullptr || turn.is_compressed() || stored_position(turn) > 0 ||
      position < ReadMark::unpublished)
    return false;
  bool reads_old_text = false;
  bool is_rotated = false;
  // The target of a log decides how much of its rotated files has been read; see take_over().
  const auto is_wanted = [&](ReadMark quiet) {
    is_rotated = at_path == nullptr || !is_same_file(*at_path, quiet.identity());
    if (is_rotated) return !is_past_of_a_target(turn) && !is_beside_its_log(turn.key.path);
    reads_old_text = !skips_old_text(turn, quiet);
    return !may_be_past_of_a_target(turn);
  };
  if (!turn.environment.quiet->hand_on(turn.key, turn.marks(), is_wanted)) return false;
  for (ReadMark mark : turn.marks().find(turn.key)) {
    if (is_rotated && !mark.is_finished() && has_other_reader(turn, mark)) {
      mark.set_finished();
    } else if (reads_old_text && !mark.is_finished()) {
      mark.set_offset(0);
      mark.set_print({});
    } else if (turn.settings->read.piece_bytes > 0 && !mark.is_finished()) {
      mark.set_offset(mark.print().end());
    }
    mark.set_published(position);
    mark.set_publishing(position);
  }
  return true;
}

std::vector<ReadMark> find_quiet_marks(const Turn& turn, const FoundFile& found) {
  if (turn.environment.quiet == nullptr || stored_position(turn) > 0) return {};
  std::vector<ReadMark> marks = turn.environment.quiet->find(found, turn.marks());
  std::erase_if(marks, [&](ReadMark quiet) {
    if (skips_old_text(turn, quiet)) return false;
    // A copy passes the age filter only because of its new mtime. If an old file passes, no filter
    // is set.
    return !is_other_file(found.info, quiet.identity()) ||
           found.info.modified_ns < std::max(quiet.modified_ns(), quiet.begun_ns());
  });
  return marks;
}

// A restored old log has a new birth time but keeps its mtime, so the earlier one counts.
bool is_young(const FileInfo& file, ReadMarks& marks) {
  return file.is_birth_known && std::min(file.born_ns, file.modified_ns) > marks.new_since_ns();
}

std::optional<StartPosition> find_start_position(Turn& turn, const FoundFile& found) {
  const FileInfo& file = found.info;
  const TailSettings& settings = *turn.settings;
  const PositionsFile& positions = turn.environment.positions;
  int64_t offset = stored_position(turn);
  const bool is_new = (is_young(file, turn.marks()) || !settings.tail_from_end) &&
                      positions.all_of(turn.key.path).empty();
  bool is_from_end = settings.tail_from_end && !is_new;
  if (const auto text = positions.get(turn.key)) {
    const auto position = parse_position(*text);
    if (!position && settings.on_position_error == OnPositionError::skip) {
      turn.report_once("failed to get file position", "not a number: " + *text);
      return std::nullopt;
    }
    if (!position) is_from_end = settings.on_position_error == OnPositionError::restart_from_end;
  }
  if (turn.is_compressed()) {
    // Only filelog finds archives by itself, and has a `start_at` for them.
    const bool may_be_young = !file.is_birth_known && file.changed_ns > turn.marks().new_since_ns();
    if (offset == 0 && is_from_end && !may_be_young && settings.is_compressed_target) {
      ArchiveReader archive(
          {{found.path, Descriptor(::dup(found.file.get())), file}, settings.read.compression});
      const int64_t size = archive.content(turn.environment.is_stopped).info.size;
      if (turn.environment.is_stopped()) return std::nullopt;
      return StartPosition{.offset = size};
    }
    const bool may_count_lines = offset > 0 && settings.read.piece_bytes == 0;
    const auto bytes = may_count_lines ? unpacked_offset(turn, found, offset) : offset;
    return bytes ? std::optional(StartPosition{.offset = *bytes}) : std::nullopt;
  }
  offset = std::min(offset, file.size);
  return StartPosition{.offset = offset,
                       .skipped_bytes = offset == 0 && is_from_end ? file.size : 0,
                       .is_new = is_new};
}

}  // namespace alloy::file_tail
