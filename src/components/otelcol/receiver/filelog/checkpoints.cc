#include "components/otelcol/receiver/filelog/checkpoints.h"

#include <algorithm>
#include <cstring>

#include "base/protobuf.h"
#include "components/shared/file_tail/rotation/file_identity.h"
#include "text/base64.h"
#include "text/json/json_parser.h"

namespace alloy::otelcol::receiver_filelog {
namespace {

// The header of a page, each of its elements and the header of a bucket have this size.
constexpr size_t bolt_unit = 16;

// Beyond the end of the bytes, these two functions return an empty text or 0.
std::string_view bytes_from(std::string_view bytes, uint64_t at) {
  return bytes.substr(std::min<uint64_t>(at, bytes.size()));
}

template <class Number>
uint64_t number_at(std::string_view bytes, size_t at) {
  Number number = 0;
  if (at + sizeof number <= bytes.size()) std::memcpy(&number, bytes.data() + at, sizeof number);
  return number;
}

struct BoltPages {
  std::string_view database;  // The caller owns the bytes.
  uint64_t page_size = 0;

  std::string_view page(uint64_t id) const { return bytes_from(database, id * page_size); }
  // Returns the value of a key in a bucket, or an empty text.
  Result<std::string_view> find(std::string_view bucket, std::string_view key) const;
};

Result<std::string_view> BoltPages::find(std::string_view bucket, std::string_view key) const {
  constexpr uint64_t branch_page = 1;
  constexpr uint64_t leaf_page = 2;
  constexpr int depth_max = 16;
  // A small bucket has no page of its own.
  const uint64_t root = number_at<uint64_t>(bucket, 0);
  std::string_view node = root == 0 ? bytes_from(bucket, bolt_unit) : page(root);
  for (int depth = 0; depth < depth_max; ++depth) {
    const uint64_t kind = number_at<uint16_t>(node, 8);
    if (kind != branch_page && kind != leaf_page) break;
    uint64_t child = 0;
    for (size_t i = 1; i <= number_at<uint16_t>(node, 10); ++i) {
      // An element has the place and size of its key, and then a page or the size of its value. In
      // a leaf, flags come first.
      const std::string_view element = bytes_from(node, i * bolt_unit);
      const size_t at = kind == leaf_page ? 4 : 0;
      const std::string_view data = bytes_from(element, number_at<uint32_t>(element, at));
      const std::string_view name = data.substr(0, number_at<uint32_t>(element, at + 4));
      if (kind == leaf_page && name == key)
        return data.substr(name.size(), number_at<uint32_t>(element, 12));
      if (i == 1 || name <= key) child = number_at<uint64_t>(element, 8);
    }
    if (kind == leaf_page) return std::string_view();
    node = page(child);
  }
  return fail("a page of the database is damaged");
}

// The text has a line with the number of files, and then one for each file.
Result<std::vector<Checkpoint>> parse_json_checkpoints(std::string_view text) {
  std::vector<Checkpoint> checkpoints;
  for (size_t end = text.find('\n'); end < text.size() - 1; end = text.find('\n')) {
    text.remove_prefix(end + 1);
    Scratch scratch;
    const auto file = parse_json(text.substr(0, text.find('\n')), scratch);
    if (!file || !file->is_object()) return fail("a checkpoint is no JSON object");
    const JsonValue* offset = file->find("Offset");
    const JsonValue* print = file->find("Fingerprint");
    const JsonValue* bytes = print && print->is_object() ? print->find("first_bytes") : nullptr;
    if (!offset || !offset->is_number() || !bytes || !bytes->is_text()) continue;
    checkpoints.push_back(
        {.beginning = decode_base64(bytes->as_text(), Base64Alphabet::standard).value_or(""),
         .offset = static_cast<int64_t>(std::clamp(offset->as_number(), 0.0, 1e18))});
  }
  return checkpoints;
}

// The fields are those of MetadataList in the Collector's checkpoint.proto.
Result<std::vector<Checkpoint>> parse_protobuf_checkpoints(std::string_view message) {
  std::vector<Checkpoint> checkpoints;
  ProtobufReader files(message);
  while (files.next()) {
    Checkpoint checkpoint;
    for (ProtobufReader fields(files.bytes()); fields.next();) {
      if (ProtobufReader print(fields.bytes()); fields.field() == 1 && print.next())
        checkpoint.beginning = print.bytes();
      if (fields.field() == 2) checkpoint.offset = static_cast<int64_t>(fields.number());
    }
    if (!checkpoint.beginning.empty()) checkpoints.push_back(std::move(checkpoint));
  }
  if (files.is_broken()) return fail("the checkpoints are neither JSON nor protobuf");
  return checkpoints;
}

// Returns the checkpoint whose saved first bytes are the file's longest prefix, or null.
const Checkpoint* find_by_beginning(std::span<const Checkpoint> checkpoints,
                                    file_tail::ByteSource& source) {
  size_t longest = 0;
  for (const Checkpoint& each : checkpoints) longest = std::max(longest, each.beginning.size());
  std::string text(longest, '\0');
  text.resize(source.read(0, text).value_or(0));
  const Checkpoint* best = nullptr;
  for (const Checkpoint& each : checkpoints) {
    if (each.beginning.empty() || !text.starts_with(each.beginning)) continue;
    if (best == nullptr || std::pair(each.beginning.size(), each.offset) >
                               std::pair(best->beginning.size(), best->offset))
      best = &each;
  }
  return best;
}

}  // namespace

Result<std::vector<Checkpoint>> parse_checkpoints(std::string_view database) {
  // The first two pages are bbolt's meta pages, which transactions update alternately.
  constexpr uint64_t magic = 0xED0CDAED;
  enum MetaField : uint8_t { magic_at = 16, page_size_at = 24, root_at = 32, transaction_at = 64 };
  if (number_at<uint32_t>(database, magic_at) != magic) return fail("it is no database of bbolt");
  const BoltPages pages{database, number_at<uint32_t>(database, page_size_at)};
  const bool is_second = number_at<uint64_t>(pages.page(1), transaction_at) >
                         number_at<uint64_t>(pages.page(0), transaction_at);
  TRY(const auto bucket, pages.find(bytes_from(pages.page(is_second ? 1 : 0), root_at), "default"));
  if (bucket.empty()) return {};
  TRY(const auto value, pages.find(bucket, "file_input.knownFiles"));
  const bool is_json = value.find_first_of("0123456789") == 0;
  return is_json ? parse_json_checkpoints(value) : parse_protobuf_checkpoints(value);
}

std::optional<int64_t> find_checkpoint(std::span<const Checkpoint> checkpoints,
                                       const std::string& path,
                                       file_tail::Compression compression) {
  using file_tail::ByteSource;
  using file_tail::Compression;
  const auto file = file_tail::open_file(path);
  const auto info = inspect(path);
  if (!file || !info) return std::nullopt;
  const auto text = ByteSource::create(file->get(), compression);
  const Checkpoint* found = find_by_beginning(checkpoints, *text);
  if (compression == Compression::none)
    return found && found->offset <= info->size ? std::optional(found->offset) : std::nullopt;
  // An archive may be known by its compressed bytes. Once it is read, its offset is its size.
  const Checkpoint* raw =
      find_by_beginning(checkpoints, *ByteSource::create(file->get(), Compression::none));
  if (raw != nullptr && raw->offset == info->size) found = raw;
  if (found == nullptr) return std::nullopt;
  const int64_t wanted = found->offset == info->size ? INT64_MAX : found->offset;
  std::string piece(size_t{256} << 10, '\0');
  int64_t end = 0;
  for (size_t size = 1; size > 0 && end < wanted; end += static_cast<int64_t>(size))
    size = text->read(end, piece).value_or(0);
  return std::min(end, wanted);
}

}  // namespace alloy::otelcol::receiver_filelog
