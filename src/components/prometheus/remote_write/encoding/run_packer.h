// Compresses a recurring run of series for requests of remote write 2.0.
//
// A run is packed once and copied for as long as its source lives. So the packer compares the ways
// to encode each byte, whereas a usual compressor takes the first match.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "components/prometheus/remote_write/encoding/series_runs.h"

namespace alloy::prometheus::remote_write {

// In runs, even small symbol numbers take two bytes, so that all offsets stay fixed.
inline constexpr size_t reference_bytes = 2;
inline constexpr uint32_t references_end = 1 << 14;

// An instance packs a single run.
class RunPacker {
 public:
  explicit RunPacker(const LabelPool& pool) : pool_(pool) {}

  // Fills in the run's steps and references, which must be empty. Returns false on failure.
  bool pack(SeriesRun& run, std::span<const Sample> samples);

 private:
  // A token stands for one uncompressed byte. Equal tokens mean equal bytes, even if the actual
  // byte is only known once the run joins a request.
  using Token = uint32_t;
  struct Symbol {
    SeriesRun::Part part = SeriesRun::Part::name;
    uint32_t id = 0;
  };
  struct Pair {
    uint32_t name = 0;  // Name and value are symbol table indices.
    uint32_t value = 0;
    uint32_t last_series = 0;
  };
  struct KnownPair {
    LabelId id = 0;
    Pair* pair = nullptr;
  };
  // A place to copy from: its distance, and how many bytes match from the current token on.
  struct Source {
    uint32_t distance = 0;
    uint32_t equal = 0;
  };
  // The cheapest way to encode the tokens from one position on.
  struct Choice {
    uint32_t cost = 0;      // The encoded size of all remaining tokens.
    uint32_t distance = 0;  // The distance of the copy; 0 means a literal.
    uint32_t size = 0;
    bool is_short = false;  // The snappy copy is encoded in two bytes.
  };

  void add_varint(size_t value);
  void add_symbol(uint32_t symbol);
  void add_series(const Series& series, size_t description_size);
  size_t add_description(uint32_t family);
  Pair& find_pair(LabelId id, size_t index);
  void note_last_series(Pair& pair);
  void find_sources();
  void add_source(uint32_t series);
  uint32_t cut(size_t begin, uint32_t size, size_t end) const;
  Choice choose_copy(size_t token, size_t begin, size_t end);
  void choose(size_t begin, size_t end);
  bool write_step(size_t begin, size_t end);
  void write_copy(const Choice& choice);
  void write_literal(size_t begin, size_t end, size_t step_begin);

  const LabelPool& pool_;
  SeriesRun* run_ = nullptr;
  std::vector<Token> tokens_;
  std::vector<LabelId> labels_;  // A buffer for the labels of the current series.
  std::vector<Symbol> symbols_;
  std::unordered_map<std::string_view, uint32_t> names_;  // The symbol number of each name.
  std::unordered_map<LabelId, Pair> pairs_;
  std::vector<KnownPair> last_pairs_;  // The label pairs of the previous series.
  std::vector<size_t> begins_;         // Where each step begins, in tokens.
  std::vector<size_t> values_;         // Where each value begins.
  uint32_t series_ = 0;                // The index of the current series.
  uint32_t oldest_ = 0;  // The earliest series that shares a label pair with the current one.
  uint32_t newest_ = 0;
  uint32_t before_oldest_ = 0;  // The previous series' `oldest_` plus one.
  std::vector<Source> sources_;
  // Both lists are indexed by a token's position in the current encoding step.
  std::vector<Choice> choices_;
  std::vector<Choice> choices_in_literal_;
  bool ends_in_copy_ = false;  // Whether the last step ends with a copy.
};

}  // namespace alloy::prometheus::remote_write
