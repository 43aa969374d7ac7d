#include "components/loki/source/journal/journal_reader.h"

#include <cerrno>
#include <cstring>
#include <systemd/sd-journal.h>

#include "base/system/dynamic_library.h"

namespace alloy::loki::source_journal {
namespace {

// The used functions of libsystemd. It is loaded when the first journal is opened, because it
// brings half a dozen libraries that nothing else needs.
struct Library {
  const DynamicLibrary& file;

  decltype(&sd_journal_open) open = file["sd_journal_open"];
  decltype(&sd_journal_open_directory) open_directory = file["sd_journal_open_directory"];
  decltype(&sd_journal_close) close = file["sd_journal_close"];
  decltype(&sd_journal_add_match) add_match = file["sd_journal_add_match"];
  decltype(&sd_journal_set_data_threshold) set_data_threshold =
      file["sd_journal_set_data_threshold"];
  decltype(&sd_journal_seek_cursor) seek_cursor = file["sd_journal_seek_cursor"];
  decltype(&sd_journal_test_cursor) test_cursor = file["sd_journal_test_cursor"];
  decltype(&sd_journal_seek_realtime_usec) seek_realtime_usec =
      file["sd_journal_seek_realtime_usec"];
  decltype(&sd_journal_next) next = file["sd_journal_next"];
  decltype(&sd_journal_get_fd) get_fd = file["sd_journal_get_fd"];
  decltype(&sd_journal_process) process = file["sd_journal_process"];
  decltype(&sd_journal_get_realtime_usec) get_realtime_usec = file["sd_journal_get_realtime_usec"];
  decltype(&sd_journal_get_cursor) get_cursor = file["sd_journal_get_cursor"];
  decltype(&sd_journal_restart_data) restart_data = file["sd_journal_restart_data"];
  decltype(&sd_journal_enumerate_available_data) enumerate_available_data =
      file["sd_journal_enumerate_available_data"];
};

DynamicLibrary& library_file() {
  static DynamicLibrary file("libsystemd.so.0");
  return file;
}

// Call this only after library_file() has been loaded.
const Library& library() {
  static const Library bound{library_file()};
  return bound;
}

Error error_of(std::string_view what, int result) {
  return Error(fmt::format("{}: {}", what, std::strerror(-result)));
}

class SystemdReader final : public JournalReader {
 public:
  explicit SystemdReader(sd_journal* journal) : journal_(journal) {}
  ~SystemdReader() override { library().close(journal_); }

  Result<> seek(const JournalOptions& options);
  Result<std::vector<JournalEntry>> read(size_t count) override;
  bool lacks_cursor() const override { return is_at_entry_; }

 private:
  Result<JournalEntry> current();

  sd_journal* const journal_;
  bool is_at_entry_ = false;  // Tells whether the seek ended on an entry that hasn't been read.
};

Result<> SystemdReader::seek(const JournalOptions& options) {
  const Library& lib = library();
  for (const std::string& match : options.matches)
    if (const int result = lib.add_match(journal_, match.data(), match.size()); result < 0)
      return std::unexpected(error_of("adding the match " + match, result));
  lib.set_data_threshold(journal_, 0);
  // From now on the library notices new files.
  if (const int result = lib.get_fd(journal_); result < 0)
    return std::unexpected(error_of("watching the journal", result));
  if (!options.cursor.empty() && lib.seek_cursor(journal_, options.cursor.c_str()) >= 0) {
    // This moves to the cursor's entry, which was already read, or to where that entry was.
    const int moved = lib.next(journal_);
    is_at_entry_ = moved > 0 && lib.test_cursor(journal_, options.cursor.c_str()) <= 0;
    return {};
  }
  const auto from = std::chrono::system_clock::now().time_since_epoch() - options.max_age;
  const auto microseconds = std::chrono::duration_cast<std::chrono::microseconds>(from).count();
  if (const int result = lib.seek_realtime_usec(journal_, static_cast<uint64_t>(microseconds));
      result < 0)
    return std::unexpected(error_of("seeking in the journal", result));
  return {};
}

Result<JournalEntry> SystemdReader::current() {
  const Library& lib = library();
  JournalEntry entry;
  uint64_t microseconds = 0;
  if (const int result = lib.get_realtime_usec(journal_, &microseconds); result < 0)
    return std::unexpected(error_of("reading an entry's time", result));
  entry.timestamp_ns = static_cast<int64_t>(microseconds) * 1000;
  char* cursor = nullptr;
  if (const int result = lib.get_cursor(journal_, &cursor); result < 0)
    return std::unexpected(error_of("reading an entry's cursor", result));
  entry.cursor = cursor;
  std::free(cursor);
  const void* data = nullptr;
  size_t size = 0;
  lib.restart_data(journal_);
  while (lib.enumerate_available_data(journal_, &data, &size) > 0) {
    const std::string_view field(static_cast<const char*>(data), size);
    const size_t equals = field.find('=');
    if (equals == std::string_view::npos) continue;
    entry.fields.emplace_back(field.substr(0, equals), field.substr(equals + 1));
  }
  return entry;
}

Result<std::vector<JournalEntry>> SystemdReader::read(size_t count) {
  const Library& lib = library();
  if (const int result = lib.process(journal_); result < 0)
    return std::unexpected(error_of("following the journal", result));
  std::vector<JournalEntry> entries;
  while (entries.size() < count) {
    if (!std::exchange(is_at_entry_, false)) {
      const int moved = lib.next(journal_);
      if (moved < 0) return std::unexpected(error_of("reading the journal", moved));
      if (moved == 0) break;
    }
    TRY(JournalEntry entry, current());
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

Result<std::unique_ptr<JournalReader>> JournalReader::open(const JournalOptions& options) {
  TRY(library_file().load(library));
  const Library& lib = library();
  sd_journal* journal = nullptr;
  const int result = options.path.empty() ? lib.open(&journal, SD_JOURNAL_LOCAL_ONLY)
                                          : lib.open_directory(&journal, options.path.c_str(), 0);
  if (result < 0) return std::unexpected(error_of("opening the journal", result));
  auto reader = std::make_unique<SystemdReader>(journal);
  TRY(reader->seek(options));
  return reader;
}

}  // namespace alloy::loki::source_journal
