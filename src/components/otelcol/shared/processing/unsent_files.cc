#include "components/otelcol/shared/processing/unsent_files.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <unistd.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/protobuf.h"
#include "base/system/private_storage.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol {
namespace {

constexpr std::string_view unsent_suffix = ".batch";

// A file is a protobuf message with these fields. The checksum is last, and covers all before it.
struct UnsentField {
  enum : uint32_t { output = 1, outputs, sender, telemetry, checksum };
};

}  // namespace

std::string encode_unsent(const UnsentBatch& batch) {
  std::string content;
  protobuf::append_bytes_field(content, UnsentField::output, batch.output);
  for (const std::string& name : batch.outputs) {
    protobuf::append_bytes_field(content, UnsentField::outputs, name);
  }
  protobuf::append_bytes_field(content, UnsentField::sender, batch.sender);
  protobuf::append_bytes_field(content, UnsentField::telemetry, batch.encoded);
  protobuf::append_fixed64_field(content, UnsentField::checksum,
                                 otlp::Digest().add(content).hash());
  return content;
}

Result<UnsentBatch> decode_unsent(std::string_view content) {
  UnsentBatch batch;
  for (ProtobufReader fields(content); fields.next();) {
    if (fields.field() == UnsentField::output) batch.output = fields.bytes();
    if (fields.field() == UnsentField::outputs) batch.outputs.emplace_back(fields.bytes());
    if (fields.field() == UnsentField::sender) batch.sender = fields.bytes();
    if (fields.field() == UnsentField::telemetry) batch.encoded = fields.bytes();
    if (fields.field() != UnsentField::checksum) continue;
    const std::string_view before(content.data(), fields.whole_field().data());
    if (fields.number() == otlp::Digest().add(before).hash()) return batch;
    break;
  }
  return fail("the file is damaged", ErrorKind::invalid);
}

std::string UnsentFiles::path_of(uint64_t number) const {
  return fmt::format("{}/{:012}{}", folder_, number, unsent_suffix);
}

std::vector<uint64_t> UnsentFiles::list() const {
  std::vector<uint64_t> numbers;
  std::error_code failed;
  for (std::filesystem::directory_iterator each(folder_, failed), end; !failed && each != end;
       each.increment(failed)) {
    const std::string name = each->path().filename();
    uint64_t number = 0;
    const char* rest = std::from_chars(name.data(), name.data() + name.size(), number).ptr;
    if (number > 0 && rest == unsent_suffix) numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

Result<> UnsentFiles::write(uint64_t number, const UnsentBatch& batch) const {
  const std::string path = path_of(number);
  auto written = replace_private_file(path, encode_unsent(batch));
  if (!written) ::unlink((path + ".new").c_str());  // A part of it would fill the disk for good.
  return written;
}

Result<UnsentBatch> UnsentFiles::read(uint64_t number) const {
  const std::string path = path_of(number);
  TRY(const std::string content, read_file(path, INT32_MAX));
  auto batch = decode_unsent(content);
  if (!batch) return std::unexpected(std::move(batch).error().with_context(path));
  return batch;
}

void UnsentFiles::remove(uint64_t number) const {
  ::unlink(path_of(number).c_str());
  ::rmdir(folder_.c_str());  // It fails unless the folder is empty.
}

}  // namespace alloy::otelcol
