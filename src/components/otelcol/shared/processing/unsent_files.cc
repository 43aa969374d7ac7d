#include "components/otelcol/shared/processing/unsent_files.h"

#include "base/file.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/exporting/queue_record.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol {
namespace {

constexpr std::string_view unsent_suffix = ".batch";

// A file is a protobuf message with these fields. The checksum is last, and covers all before it.
struct UnsentField {
  enum : uint32_t { output = 1, outputs, sender, telemetry, checksum };
};

}  // namespace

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

// Each output gets a log of its own, with a reader of the output's name.
size_t move_unsent_files(const outgoing::QueuePlace& place, otlp::Signal signal,
                         const Options& component) {
  queue::FileSystem& files = queue::real_file_system();
  const std::string folder = place.component + "/unsent";
  outgoing::QueueStore store(
      {.folder = place.path(), .clock = component.clock, .logger = component.logger});
  const auto log_of = [&](const std::string& output) {
    auto log = store.assign(queue::checksum(output), {output});
    log->set_synced(true);
    return log;
  };
  size_t damaged = 0;
  for (const std::string& name : files.list(folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + "/" + name;
    const auto content = read_file(path, INT32_MAX);
    const auto batch = content ? decode_unsent(*content) : std::unexpected(content.error());
    if (batch && name.ends_with(unsent_suffix)) {
      for (const std::string& output : batch->outputs) log_of(output);
      const auto log = log_of(batch->output);
      const auto info =
          queue_record_info(otlp::count_items(signal, batch->encoded), batch->encoded.size());
      const std::string payload =
          queue_record_head({batch->sender, batch->encoded}) + batch->encoded;
      if (!log->has(log->append(info, payload))) break;  // The next start retries the file.
    } else if (name.ends_with(unsent_suffix)) {
      component.logger.error("an unsent batch can't be read",
                             {{"file", path}, {"err", batch.error()}});
      if (batch.error().kind() != ErrorKind::invalid) continue;
      ++damaged;
    }
    (void)files.remove(path);
  }
  (void)files.remove(folder);
  return damaged;
}

}  // namespace alloy::otelcol
