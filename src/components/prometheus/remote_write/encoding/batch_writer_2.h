// Writes a remote write 2.0 request.
//
// Texts are symbols with numbers; a series is little more than a list of them. Symbols are written
// as they come up, each before the first series that refers to it, so that the request can be taken
// at any time. Known runs of series are written in compressed form, everything else is compressed
// in the end (see request_parts.h).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "components/prometheus/remote_write/encoding/request_writer.h"
#include "components/prometheus/remote_write/encoding/symbol_table.h"
#include "signals/series.h"

namespace alloy::prometheus::remote_write {

class BatchWriter2 final : public RequestWriter {
 public:
  explicit BatchWriter2(LabelPool& pool);
  ~BatchWriter2() override;
  BatchWriter2(const BatchWriter2&) = delete;
  BatchWriter2& operator=(const BatchWriter2&) = delete;

  void start(std::span<char> block) override;
  bool add(const Sample& sample, const Series& series, const Extras& extras) override;
  bool add(const HistogramSample& sample, const Series& series, const Extras& extras) override;
  bool add(const Exemplar& exemplar, const Series& series, const Extras& extras) override;
  bool add(const SeriesRun& run, const EncodedRun& encoded) override;
  // Implements encode_run() for protocol 2.0.
  static bool encode(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                     EncodedRuns& runs);
  size_t flush() override;
  uint32_t unpacked() const override;
  size_t bytes_wanted() const override { return bytes_wanted_; }

 private:
  // The encoded symbol references of a label pair.
  struct Place {
    LabelId id = 0;
    uint16_t request = 0;  // The number of the request it is valid for, from 1.
    uint16_t size = 0;
    char text[8] = {};
  };
  static constexpr size_t places_count = 8192;
  // Caches the symbol number of a label's name or value. Runs of series need very few names.
  struct RunSymbol {
    LabelId id = 0;
    uint16_t request = 0;
    uint16_t number = 0;
  };
  static constexpr size_t run_symbols_count = 4096;

  void forget();
  size_t room() const { return static_cast<size_t>(block_.data() + block_.size() - out_); }
  // Each of these functions returns false or null if the request has no room left.
  const Place* find_place(LabelId id);
  bool collect_references(const Series& series);
  bool place_pair(LabelId id, Place& place);
  bool make_symbol(std::string_view text, uint32_t& number);
  bool make_kept_symbol(std::string_view text, uint32_t& number);
  bool write_symbol(std::string_view text);
  bool refuse(const Series& series, size_t rest_size);
  bool write_rest(const Extras& extras, std::string& rest);
  bool describe(const FamilyMetadata& metadata);
  bool write_exemplar(const Exemplar& exemplar, std::string& rest);
  bool write_series(const Series& series, std::string_view rest);
  void open_part();
  Label hold(LabelId id);
  uint32_t symbol_of(LabelId id, SeriesRun::Part part);
  uint32_t symbol_of(const SeriesRun& run, const EncodedRun::Gap& gap);

  LabelPool& pool_;
  std::span<char> block_;
  char* out_ = nullptr;
  char* plain_part_ = nullptr;  // The header of the uncompressed part being written.
  uint32_t unpacked_ = 0;       // The uncompressed size of the earlier parts.
  SymbolTable symbols_;
  // Both tables are indexed by the hash of the label pair.
  std::vector<Place> places_;
  std::vector<RunSymbol> run_symbols_;
  std::vector<Place> last_;  // The labels of the previous series.
  uint16_t request_ = 0;
  std::vector<LabelId> held_;    // All label pairs that the request's symbols point into.
  std::vector<LabelId> labels_;  // A buffer for the labels of the current series.
  std::vector<char> references_;
  size_t references_size_ = 0;
  std::string rest_;
  const FamilyMetadata* described_ = nullptr;
  std::string description_;  // The encoded field `metadata` of `described_`.
  size_t bytes_wanted_ = 0;
};

}  // namespace alloy::prometheus::remote_write
