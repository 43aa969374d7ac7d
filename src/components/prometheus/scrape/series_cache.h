// Remembers the series for each line of a target's response.
//
// A target lists its series in the same order every time. The cache is therefore the list of the
// last scrape, with one entry per line: the series, and the hash and length of its text. Each line
// is compared with the entry at its position. As long as they match, nothing is parsed, looked up
// or allocated. Otherwise, the list is built again with a table that only exists during that
// scrape.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "components/prometheus/scrape/line_hash.h"
#include "signals/id_table.h"
#include "signals/series.h"

namespace alloy::prometheus::scrape {

class SeriesCache {
 public:
  struct Entry {
    uint64_t hash;
    uint32_t size : 28;
    uint32_t is_counted : 1;    // Whether a scrape has counted the series as added.
    uint32_t is_tracked : 1;    // Whether it gets a staleness marker: it has no own timestamp.
    uint32_t is_live : 1;       // Whether the last scrape sent the series, with `is_tracked`.
    uint32_t is_duplicate : 1;  // Whether an earlier line has the same bytes.
    SeriesNumber series;
  };
  static_assert(sizeof(Entry) == 16);
  static constexpr size_t series_bytes_max = (size_t{1} << 28) - 1;

  explicit SeriesCache(SeriesStore& store);
  ~SeriesCache();
  SeriesCache(const SeriesCache&) = delete;
  SeriesCache& operator=(const SeriesCache&) = delete;

  // A scrape is begin(), then for each line expected(), and advance() or find() and add(), then
  // commit() or abandon().
  void begin();

  // Sets a number for other information that determines the meaning of the following lines, such as
  // their TYPE.
  void set_context(uint64_t context) { context_ = context; }

  // Tells whether the text begins with the series of this entry, and has more behind it.
  [[gnu::always_inline]] bool begins_with(std::string_view text, const Entry& entry) const {
    // Short lines mustn't each cost hashing a long entry. find() still finds series with a newline.
    constexpr size_t usual_bytes_max = 2048;
    if (entry.size > usual_bytes_max && text.substr(0, entry.size).contains('\n')) return false;
    return entry.size < text.size() && hash({text.data(), entry.size}) == entry.hash;
  }
  // Returns the entries that are expected next, or none once the scrape differs from the last one.
  // skip() is like advance() for several of them.
  std::span<const Entry> upcoming() const {
    return is_rebuilding_ ? std::span<const Entry>() : std::span(entries_).subspan(position_);
  }
  void skip(size_t count) { position_ += count; }

  // Returns the next expected entry if the text begins with its series, or else null.
  Entry* expected(std::string_view text);
  // Moves past the entry that expected() has returned.
  Entry& advance();
  // Looks up a series that is out of its usual order, and returns null if it is new. A second line
  // of one series gives an entry marked as duplicate.
  Entry* find(std::string_view series);
  // Adds a series that find() did not know; the cache takes over the caller's reference.
  Entry& add(std::string_view series, const Series& resolved);

  void track(Entry& entry, bool is_tracked) {
    if (entry.is_tracked == is_tracked) return;
    entry.is_tracked = is_tracked;
    is_settled_ = false;
  }

  // The scrape was successful. Appends the tracked series that ended; they stay valid until
  // release_ended().
  void commit(std::vector<const Series*>& ended);
  // The scrape failed: all tracked series ended as far as anybody knows. They are remembered,
  // unless failed scrapes have added so many that only those of the last one can stay.
  void abandon(std::vector<const Series*>& ended);
  void release_ended();
  // Forgets everything.
  void clear();

  size_t size() const { return entries_.size(); }
  size_t bytes() const { return entries_.capacity() * sizeof(Entry); }

 private:
  [[gnu::always_inline]] uint64_t hash(std::string_view series) const {
    return hash_(series) ^ context_;
  }
  void start_rebuilding();
  Entry& take(size_t old_place);
  void settle(std::vector<const Series*>& ended);
  void end(const Entry& entry, std::vector<const Series*>& ended);

  SeriesStore& store_;
  const LineHash& hash_ = LineHash::of_process();
  std::vector<Entry> entries_;  // The entries in the order of the last successful scrape.
  size_t position_ = 0;         // The position of the next entry.
  size_t committed_size_ = 0;   // The number of lines of the last successful scrape.
  uint64_t context_ = 0;
  uint64_t expected_hash_ = 0;
  bool is_settled_ = true;  // Whether is_live equals is_tracked in all entries.

  // During a rebuild, entries move from entries_ to next_, and leave a hole with their new index in
  // `size`. The table holds old indexes plus 1, and above that range the new ones.
  bool is_rebuilding_ = false;
  std::vector<Entry> next_;
  IdTable table_;

  std::vector<SeriesNumber> ended_;
};

}  // namespace alloy::prometheus::scrape
