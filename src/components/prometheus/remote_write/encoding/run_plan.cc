#include "components/prometheus/remote_write/encoding/run_plan.h"

#include <algorithm>
#include <array>
#include <vector>

#include "components/prometheus/remote_write/encoding/point_text.h"

namespace alloy::prometheus::remote_write {
namespace {

// A part of a series that is copied as a whole or not at all.
struct RunPart {
  uint64_t content = 0;   // Equal ids mean equal bytes. The lowest byte is the part's kind.
  uint32_t position = 0;  // The uncompressed offset in the run.
  uint16_t number = 0;    // The Move::number; for a sample's value, its series' index.

  uint8_t kind() const { return static_cast<uint8_t>(content); }
};

// Plans the copy and literal instructions that encode one run (a recurring sequence) of series.
class RunPlanner {
 public:
  RunPlanner(const LabelPool& pool, SeriesRun& run) : pool_(pool), run_(run) {}

  // Returns false if the series is too large.
  bool add(const Series& series);
  void finish();

 private:
  void add_part(uint8_t kind, uint64_t content, size_t size, size_t number = 0);
  uint32_t position_of(size_t part) const {
    return part < parts_.size() ? parts_[part].position : position_;
  }
  uint32_t& last_place_of(const RunPart& part) {
    return last_places_[(part.content * 0x9e3779b97f4a7c15 >> 32) % last_places_.size()];
  }
  void find_distances();
  size_t count_equal(size_t part, size_t distance) const;
  size_t plan_new_parts();
  void write(Move move);
  void write_value(size_t series_back);
  void write_new(const RunPart& part);

  const LabelPool& pool_;
  SeriesRun& run_;
  std::vector<RunPart> parts_;
  size_t planned_ = 0;     // The number of parts that are planned already.
  uint32_t position_ = 0;  // The offset after the last part.
  size_t series_ = 0;      // The index of the current series.
  std::vector<LabelId> labels_;
  // The last position of each part's content, plus one, indexed by the content's hash.
  std::array<uint32_t, 4096> last_places_ = {};
  // The distances for Snappy copies, in parts: candidates for new parts, and the last used ones.
  std::vector<size_t> distances_;
  std::vector<size_t> taken_;
};

void RunPlanner::add_part(uint8_t kind, uint64_t content, size_t size, size_t number) {
  parts_.push_back({content << 8 | kind, position_, static_cast<uint16_t>(number)});
  position_ += static_cast<uint32_t>(size);
}

void RunPlanner::write(Move move) {
  run_.elements += static_cast<char>(move.kind);
  run_.elements.append(reinterpret_cast<const char*>(&move.number), sizeof move.number);
}

void RunPlanner::write_value(size_t series_back) {
  if (Move::near_value + series_back < Move::value) {
    run_.elements += static_cast<char>(Move::near_value + series_back);
  } else {
    write({Move::value, static_cast<uint16_t>(series_back)});
  }
}

// Writes the instruction (Move) that produces a part of a series that can't be copied.
void RunPlanner::write_new(const RunPart& part) {
  if (part.kind() != Move::label) return write({part.kind(), part.number});
  auto word = static_cast<LabelId>(part.content >> 8);
  if (part.number <= UINT8_MAX && word <= UINT32_MAX >> 8) {
    run_.elements += static_cast<char>(Move::short_label);
    word = word << 8 | part.number;
  } else {
    write({Move::label, part.number});
  }
  run_.elements.append(reinterpret_cast<const char*>(&word), sizeof word);
  run_.text_bytes += part.number;
}

// The last series with a rare label probably has much in common with the current one. Series also
// repeat others in order, so the copy distances of the previous series are tried first.
void RunPlanner::find_distances() {
  constexpr size_t distances_max = 12;
  distances_.clear();
  const auto add = [&](size_t distance) {
    if (distances_.size() < distances_max && std::ranges::count(distances_, distance) == 0)
      distances_.push_back(distance);
  };
  for (const size_t distance : std::span(taken_).last(std::min<size_t>(taken_.size(), 4)))
    add(distance);
  taken_.clear();
  for (size_t part = planned_; part < parts_.size(); ++part) {
    const uint32_t last = std::exchange(last_place_of(parts_[part]), part + 1);
    if (last != 0 && parts_[last - 1].content == parts_[part].content) add(part + 1 - last);
  }
}

// Returns how many parts from `part` on equal those that lie `distance` parts earlier.
size_t RunPlanner::count_equal(size_t part, size_t distance) const {
  if (distance > part || parts_[part].position - parts_[part - distance].position > UINT16_MAX)
    return 0;
  size_t end = part;
  while (end < parts_.size() && parts_[end].content == parts_[end - distance].content) ++end;
  return end - part;
}

// Plans the longest snappy copy at each position. Returns the last step's distance if it is a copy.
size_t RunPlanner::plan_new_parts() {
  find_distances();
  size_t best = 0;
  while (planned_ < parts_.size()) {
    size_t longest = 0;
    best = 0;
    for (const size_t distance : distances_) {
      const size_t equal = count_equal(planned_, distance);
      if (equal <= longest) continue;
      longest = equal;
      best = distance;
    }
    const RunPart& part = parts_[planned_];
    if (longest == 0) {
      write_new(part);
      ++planned_;
      continue;
    }
    const auto distance = static_cast<uint16_t>(part.position - parts_[planned_ - best].position);
    planned_ += longest;
    for (uint32_t size = position_of(planned_) - part.position; size > 0;) {
      const auto now = static_cast<uint8_t>(std::min<uint32_t>(size, Move::copy_size_max));
      write({now, distance});
      size -= now;
    }
    taken_.push_back(best);
  }
  return best;
}

bool RunPlanner::add(const Series& series) {
  const auto labels = series.labels().unpack(labels_);
  size_t size = usual_point_size;
  for (const LabelId id : labels) size += pool_.encoded(id).size();
  if (size > UINT16_MAX) return false;
  add_part(Move::series_head, size, 1 + protobuf::varint_size(size), size);
  for (const LabelId id : labels) {
    const size_t label_size = pool_.encoded(id).size();
    add_part(Move::label, id, label_size, label_size);
  }
  add_part(Move::point_head, 0, point_value_offset);
  const size_t distance = plan_new_parts();

  const size_t source = distance == 0 ? series_ : parts_[parts_.size() - distance].number;
  write_value(series_ - source);
  // A plan can't know values, so each one counts as different from all others.
  add_part(Move::value, series_, sizeof(double), series_);
  ++planned_;
  ++series_;
  // The timestamp's bytes are planned together with the beginning of the next series.
  add_part(Move::time, 0, usual_time_field_size);
  return true;
}

void RunPlanner::finish() {
  plan_new_parts();
  run_.elements.shrink_to_fit();
}

}  // namespace

bool plan_run(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples) {
  RunPlanner planner(pool, run);
  for (const Sample& sample : samples) {
    if (planner.add(*sample.series)) continue;
    run.unpack();
    return false;
  }
  planner.finish();
  return true;
}

}  // namespace alloy::prometheus::remote_write
