// Writes a remote write 1.0 request straight in its compressed form.
//
// A request repeats itself: nearly every label pair stands in many series, and mostly together with
// the same others. Pairs are interned, so finding an earlier place is one look into a small table;
// a series becomes a few copies out of the series before it and out of one other that has its
// rarest pair. The uncompressed request never exists.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "components/prometheus/remote_write/encoding/request_writer.h"
#include "components/prometheus/remote_write/encoding/snappy_writer.h"
#include "signals/series.h"

namespace alloy::prometheus::remote_write {

class BatchWriter final : public RequestWriter {
 public:
  // Holds a reference to each pair it remembers, for as long as the batch lasts.
  explicit BatchWriter(LabelPool& pool);
  ~BatchWriter() override;
  BatchWriter(const BatchWriter&) = delete;
  BatchWriter& operator=(const BatchWriter&) = delete;

  void start(std::span<char> block) override;
  bool add(const Sample& sample, const Series& series, const Extras& extras) override;
  bool add(const HistogramSample& sample, const Series& series, const Extras& extras) override;
  bool add(const Exemplar& exemplar, const Series& series, const Extras& extras) override;
  bool add(const SeriesRun& run, const EncodedRun& encoded) override;
  void add_family(std::string_view family, const FamilyMetadata& metadata) override;
  // See encode_run().
  static bool encode(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                     EncodedRuns& runs);
  size_t flush() override { return out_.flush(); }
  uint32_t unpacked() const override { return out_.position(); }
  size_t bytes_wanted() const override { return bytes_wanted_; }

 private:
  // A label pair and its position in the request.
  struct Part {
    LabelId id = 0;
    uint32_t size = 0;
    uint32_t position = 0;
  };
  // The position of a label pair in the request.
  struct Place {
    Part part;
    uint32_t series = 0;  // A number below `first_series_` is from an earlier request.
  };
  // The information about a label of the current series.
  struct Plan {
    const Part* before;  // The same label in the previous series.
    const Part* other;   // The same label in the reference series.
    const char* text;    // The text of labels that haven't been written yet.
    uint32_t elsewhere;  // The label's earlier position, if neither series has it.
    uint32_t size;
  };
  struct Point {
    uint64_t bits = 0;
    int64_t timestamp_ms = 0;
    uint32_t position = 0;
    uint32_t size = 0;  // A size of 0 means that there is no data point.
  };
  // Returns the label parts of the series with this number.
  std::span<const Part> parts_of(uint32_t series) const;
  static const Part* find_near(std::span<const Part> parts, size_t index, size_t& hint, LabelId id);

  static constexpr uint32_t no_series = UINT32_MAX;
  static constexpr size_t places_count = 8192;
  static constexpr size_t points_count = 256;
  static constexpr size_t head_bytes_max = 11;

  // Plans how to write each label, and returns the encoded size of all of them.
  size_t measure(std::span<const LabelId> labels);
  void look_up(LabelId label, Plan& plan);
  void find_in_reference(std::span<const LabelId> labels);
  Place& place_of(LabelId id) { return places_[hash(id) % places_count]; }
  Point& point_of(uint64_t bits) { return points_[hash(bits) % points_count]; }
  static size_t hash(uint64_t value) { return (value * 0x9e3779b97f4a7c15) >> 32; }
  uint32_t series_count() const { return static_cast<uint32_t>(series_ends_.size()); }
  void make_room_for_parts(size_t count);
  bool begin_series(const Series& series, size_t field_size);
  void write_head(size_t message_size);
  void write_labels(std::span<const LabelId> labels);
  uint32_t choose_source(size_t index, const Part* reference_end) const;
  void write_point(const Point& point, const char* text);
  bool add_message(const Series& series, std::string_view field);
  void write_text(LabelId id);
  void forget();

  LabelPool& pool_;
  SnappyWriter out_;
  std::vector<Place> places_;  // Indexed by the hash of the label pair.
  std::vector<Point> points_;  // The index is the hash of the value.
  std::vector<LabelId> held_;  // Holds all pairs of the request, so that their ids aren't reused.
  std::vector<Part> parts_;    // The parts of all series in the request, one after another.
  size_t parts_count_ = 0;     // How many of `parts_` are in use.
  std::vector<uint32_t> series_ends_;
  // The first series of this request. The numbers continue from request to request.
  uint32_t first_series_ = 1;
  uint32_t reference_ = no_series;  // An earlier series to copy labels from.
  std::vector<LabelId> labels_;     // A buffer for the current series' labels.
  std::vector<Plan> plans_;
  char head_[head_bytes_max] = {};
  uint32_t head_size_ = 0;
  uint32_t head_position_ = 0;
  Point last_point_;
  std::string scratch_;
  size_t bytes_wanted_ = 0;
};

}  // namespace alloy::prometheus::remote_write
