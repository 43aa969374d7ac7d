// The files in which a processor keeps the batches that the next component has refused, one file
// for each batch and output. All functions block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::otelcol {

struct UnsentBatch {
  std::string output;  // The name of the consumer that it waits for.
  // All outputs at that time. Without them, a renamed one couldn't be told from the others.
  std::vector<std::string> outputs;
  std::string sender;  // From otlp::encode_client().
  std::string encoded;
};

class UnsentFiles {
 public:
  // The folder exists only while it has files.
  explicit UnsentFiles(std::string folder) : folder_(std::move(folder)) {}

  const std::string& folder() const { return folder_; }
  // Returns the numbers of all files, in rising order.
  std::vector<uint64_t> list() const;
  Result<> write(uint64_t number, const UnsentBatch& batch) const;
  // Fails with the kind `invalid` if the file is damaged.
  Result<UnsentBatch> read(uint64_t number) const;
  void remove(uint64_t number) const;

 private:
  std::string path_of(uint64_t number) const;

  std::string folder_;
};

// The content of a file. It has a checksum.
std::string encode_unsent(const UnsentBatch& batch);
Result<UnsentBatch> decode_unsent(std::string_view content);

}  // namespace alloy::otelcol
