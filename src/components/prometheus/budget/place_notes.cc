#include "components/prometheus/budget/place_notes.h"

#include <cstdio>
#include <filesystem>
#include <xxhash.h>

#include "base/file.h"
#include "base/protobuf.h"
#include "base/system/private_storage.h"
#include "services/appended_file.h"
#include "services/checked_file.h"

namespace alloy::prometheus::budget {
namespace {

uint64_t checksum_of(uint64_t time_ms, std::string_view places) {
  return XXH3_64bits_withSeed(places.data(), places.size(), time_ms);
}

}  // namespace

std::string Note::encode() const {
  std::string text;
  const auto time = static_cast<uint64_t>(time_ms);
  for (const uint64_t number : {time, checksum_of(time, places), uint64_t{places.size()}})
    protobuf::append_varint(text, number);
  return text + places;
}

bool read_notes(std::string_view row, std::vector<Note>& out) {
  for (ProtobufReader in(row); !in.at_end();) {
    const uint64_t time_ms = in.varint();
    const uint64_t checksum = in.varint();
    const std::string_view places = in.take(in.varint());
    if (in.is_broken() || time_ms > INT64_MAX / 2 || checksum != checksum_of(time_ms, places))
      return false;
    out.push_back({static_cast<int64_t>(time_ms), std::string(places)});
  }
  return true;
}

Result<> PlaceFile::read(int64_t now_ms, std::vector<Note>& out, uint64_t room_bytes) const {
  // Restoring needs about this many times the file's size: for the notes, ledger and next save.
  constexpr uint64_t copies = 6;
  std::error_code missing;
  if (std::filesystem::file_size(path_, missing) > room_bytes / copies && !missing)
    return fail("the stored places exceed the memory limit");
  const auto row = read_file(path_, SIZE_MAX / 2);
  if (!row && row.error().kind() == ErrorKind::not_found) return {};
  if (!row) return std::unexpected(row.error());
  if (read_notes(*row, out)) return {};
  // Earlier releases have stored one text without a time.
  TRY(std::string places, (CheckedFile{path_, "places 1"}.read()));
  out.push_back({now_ms, std::move(places)});
  return {};
}

Result<> PlaceFile::append(std::string_view notes) const { return append_to_file(path_, notes); }

Result<> PlaceFile::begin_rewrite(std::string_view notes) const {
  return replace_private_file(path_ + ".new", notes);
}

Result<> PlaceFile::finish_rewrite(std::string_view later_notes) const {
  const std::string next = path_ + ".new";
  TRY(append_to_file(next, later_notes));
  if (std::rename(next.c_str(), path_.c_str()) == 0) return {};
  return std::unexpected(Error::from_errno("rename " + next));
}

}  // namespace alloy::prometheus::budget
