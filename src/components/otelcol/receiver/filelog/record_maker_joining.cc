// This part of RecordMaker makes records of the lines that wait in the text of a source.
#include <algorithm>

#include "base/text.h"
#include "components/otelcol/receiver/filelog/record_maker.h"
#include "components/shared/line_joiner.h"

namespace alloy::otelcol::receiver_filelog {

using operators::Batch;
using operators::Entry;

void RecordMaker::add_joined(Source& source, const Rules& rules, Batch& batch,
                             std::vector<Entry>& entries) {
  if (std::exchange(source.unsearched, 0) == 0) return;
  const auto release = [&](size_t bytes) {
    while (bytes > 0 && !source.parts.empty()) {
      auto& [size, delivery, line] = source.parts.front();
      line = {};  // A line can't be read again by itself once a record has part of it.
      if (delivery && delivery != batch.delivery &&
          (batch.released.empty() || batch.released.back() != delivery))
        batch.released.push_back(delivery);
      const size_t taken = std::min(size, bytes);
      size -= taken;
      bytes -= taken;
      if (size == 1) delivery = nullptr;  // Only the newline is left.
      if (size == 0) source.parts.pop_front();
    }
  };
  std::string_view rest = source.text;
  if (source.is_truncated && rules.pattern->is_at_start(rest)) source.is_truncated = false;
  int64_t offset = source.offset_of_text();
  size_t begin = 0;
  while (const auto record = rules.pattern->take(rest)) {
    add_with_returns(*record, offset, source, rules, batch, entries);
    const size_t end = source.text.size() - rest.size();
    offset += source.bytes_in_file(std::exchange(begin, end), end);
  }
  if (rest.size() > static_cast<size_t>(rules.arguments.max_log_size.bytes)) {
    add_with_returns(rest, offset, source, rules, batch, entries);
    source.is_truncated = rules.arguments.max_log_size_behavior == LongRecords::truncate;
    rest = {};
  }
  const size_t taken = source.text.size() - rest.size();
  release(taken);
  source.text.erase(0, taken);
  auto& marks = source.had_return;
  const auto marks_taken = static_cast<ptrdiff_t>(std::min(taken, marks.size()));
  if (marks_taken > 0) marks = std::vector<bool>(marks.begin() + marks_taken, marks.end());
}

void RecordMaker::add_with_returns(std::string_view record, int64_t offset, Source& source,
                                   const Rules& rules, Batch& batch,
                                   std::vector<Entry>& entries) const {
  auto at = static_cast<size_t>(record.data() - source.text.data());
  if (at >= source.had_return.size())
    return add_record(record, offset, source, rules, batch, entries);
  std::string whole;
  for (const char c : record) {
    if (at < source.had_return.size() && source.had_return[at++]) whole += '\r';
    whole += c;
  }
  add_record(whole, offset, source, rules, batch, entries);
}

void RecordMaker::end_record(Source& source, const Rules& rules, Batch& batch,
                             std::vector<Entry>& entries) const {
  if (!trim(source.text).empty())
    add_with_returns(source.text, source.offset_of_text(), source, rules, batch, entries);
  for (Part& part : std::exchange(source.parts, {}))
    if (part.delivery) batch.released.push_back(std::move(part.delivery));
  source.text.clear();
  source.had_return = std::vector<bool>();
  source.is_truncated = false;
}

void RecordMaker::recount(Source& source) {
  held_bytes_ += source.text.size() - std::exchange(source.counted, source.text.size());
  if (source.text.capacity() > 4 * source.text.size()) source.text.shrink_to_fit();
}

// The record that has been quiet for longest is the most likely to be complete.
void RecordMaker::limit_held(const Rules& rules, Batch& batch, std::vector<Entry>& entries) {
  auto* const memory = options_.services.find<MemoryBudget>();
  const auto record_bytes_max = static_cast<size_t>(rules.arguments.max_log_size.bytes);
  while (!sources_.empty() && holds_too_much(held_bytes_, record_bytes_max, memory)) {
    Source& quietest =
        *std::ranges::min_element(sources_, {}, [](const auto& each) {
           return each.second->counted > 0 ? each.second->grown_at : SteadyTime::max();
         })->second;
    // The remaining bytes may belong to records begun under the rules from before an update.
    if (quietest.counted == 0) return;
    ended_early_.add();
    end_record(quietest, rules, batch, entries);
    recount(quietest);
  }
}

int64_t RecordMaker::Source::bytes_in_file(size_t begin, size_t end) const {
  const auto mark = [&](size_t at) {
    return had_return.begin() + static_cast<ptrdiff_t>(std::min(at, had_return.size()));
  };
  return static_cast<int64_t>(end - begin) + std::count(mark(begin), mark(end), true);
}

}  // namespace alloy::otelcol::receiver_filelog
