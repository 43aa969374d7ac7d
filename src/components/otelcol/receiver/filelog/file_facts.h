// The common attributes of all records in a file: its name, owner and so on, and the information in
// its header.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "components/otelcol/receiver/filelog/arguments.h"
#include "components/otelcol/shared/operators/operator.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_filelog {

struct FileFacts {
  std::vector<std::pair<std::string, std::string>> attributes;
  // The result of the header's operators. Only the attributes are used.
  operators::Batch of_header;
};

// Tells whether a record depends on the lines before it in its file.
inline bool needs_earlier_lines(const Arguments& arguments) {
  return arguments.header || arguments.include_file_record_number;
}

class FileInspector {
 public:
  static Result<std::unique_ptr<FileInspector>> create(const Arguments& arguments,
                                                       const operators::OperatorContext& around);
  // Tells whether a line belongs to the header.
  bool is_header(std::string_view line) const { return header_ && header_->matches(trim(line)); }
  // Collects the attributes of a file. The call blocks.
  std::shared_ptr<const FileFacts> inspect(const std::string& path, std::string_view header) const;

 private:
  explicit FileInspector(const Arguments& arguments) : arguments_(arguments) {}
  void read_header(std::string_view text, FileFacts& facts) const;

  const Arguments arguments_;
  std::optional<SearchExpression> header_;
  std::unique_ptr<operators::Chain> header_operators_;
};

}  // namespace alloy::otelcol::receiver_filelog
