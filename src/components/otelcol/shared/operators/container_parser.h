// Reads the log files of containers as Docker, CRI-O and containerd write them; lines that they cut
// are put together again.
#pragma once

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
  void work(Entry& entry, Batch& batch) override;
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override;
  Result<> finish(Entry& entry, Scratch& scratch) override;
  Result<> read_path(Entry& entry, Scratch& scratch) const;

  Clock& clock_;
  std::string format_;  // Empty: each line tells.
  bool reads_path_;
  SearchExpression path_;
  ottl::TimeParser time_parser_ =
      ottl::TimeParser::of_layout("2006-01-02T15:04:05.999999999Z07:00", ottl::MissingDate::today);
  Recombiner recombiner_;
};

}  // namespace alloy::otelcol::operators
