#include "components/shared/file_tail/quiet_files.h"

#include <sstream>

#include <fmt/format.h>

#include "components/shared/file_tail/rotation/read_marks.h"

namespace alloy::file_tail {

void QuietFiles::note(const std::string& path, int64_t size) {
  const uint64_t key = ReadMarks::key_of(path);
  const int64_t now = file_time_now();
  MutexLock lock(mutex_);
  if (const int64_t outdated = now - discovery_time_max / 1ns; swept_ns_ <= outdated) {
    swept_ns_ = now;
    std::erase_if(ends_, [&](const auto& entry) { return entry.second.seen_ns < outdated; });
  }
  End& end = ends_[key];
  // A file may have grown and become quiet again during a stop. Those lines aren't old.
  const bool stays = end.print.end() == size || (end.print.bits() != 0 && end.print.end() < size);
  end = {stays ? end.print : Print(size, 0), now};
  if (!is_needed_ || size == 0 || end.print.bits() != 0) return;
  lock.unlock();
  const auto file = open_file(path);
  if (!file) return;
  const Print print = Print::of_file(file->get(), size);
  lock.lock();
  ends_[key] = {print, now};
}

std::optional<int64_t> QuietFiles::old_bytes(const FoundFile& file, int64_t since_ns) const {
  MutexLock lock(mutex_);
  const auto found = ends_.find(ReadMarks::key_of(file.path));
  if (found == ends_.end() || found->second.seen_ns < since_ns) return std::nullopt;
  const Print print = found->second.print;
  lock.unlock();
  const bool is_intact = print.end() <= file.info.size && print.agrees(file.bytes());
  return is_intact ? print.end() : 0;
}

std::string QuietFiles::text() const {
  std::string text;
  const MutexLock lock(mutex_);
  for (const auto& [key, end] : ends_)
    text += fmt::format("{} {} {}\n", key, end.print.end(), end.print.bits());
  return text;
}

void QuietFiles::restore(const std::string& text) {
  std::istringstream lines(text);
  const MutexLock lock(mutex_);
  is_needed_ = true;
  int64_t size = 0;
  for (uint64_t key = 0, bits = 0; lines >> key >> size >> bits && size >= 0;) {
    End& end = ends_.try_emplace(key, Print(size, bits), file_time_now()).first->second;
    if (bits != 0 && size < end.print.end()) end.print = Print(size, bits);  // A search came first.
  }
}

}  // namespace alloy::file_tail
