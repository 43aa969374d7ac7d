// Reads the log files of containers as Docker, CRI-O and containerd write them; lines that they cut
// are put together again.
#pragma once

#include <array>

#include "components/otelcol/shared/operators/parser.h"
#include "components/otelcol/shared/operators/recombiner.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::operators {

class ContainerParser final : public Parser {
 public:
  ContainerParser(Settings& settings, const OperatorContext& around);

  std::optional<Duration> flush_interval() const override { return recombiner_.timeout() / 5; }
  void flush(SteadyTime now, Batch& batch) override { recombiner_.flush(now, batch); }
  bool is_cut_line(std::string_view line) const override;
  void take_over(ContainerParser& former) { recombiner_.take_over(former.recombiner_); }

 private:
  struct CriLine;
  // Holds a log file's path, and the offset and size of each attribute found in it.
  struct MatchedPath {
    std::string text;
    std::array<std::pair<size_t, size_t>, 5> parts;
  };

  void work(Entry& entry, Batch& batch) override;
  Result<> transform(Entry& entry, Scratch& scratch) override;
  bool read_usual_line(Entry& entry, Scratch& scratch) const;
  bool is_docker(std::string_view line) const;
  std::optional<CriLine> split_cri(std::string_view line) const;
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override;
  Result<> finish(Entry& entry, Scratch& scratch) override;
  Result<> read_path(Entry& entry, Scratch& scratch);
  std::optional<MatchedPath> match_path(std::string_view path) const;

  Clock& clock_;
  std::string format_;  // If empty, the format is detected for each line.
  bool reads_path_;
  SearchExpression path_;
  std::optional<MatchedPath> last_path_;  // Guarded by the chain's lock, like the recombiner.
  ottl::TimeParser time_parser_ =
      ottl::TimeParser::of_layout("2006-01-02T15:04:05.999999999Z07:00", ottl::MissingDate::today);
  Recombiner recombiner_;
};

}  // namespace alloy::otelcol::operators
