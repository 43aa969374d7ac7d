#include "components/otelcol/shared/exporting/removed_batches.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/batches/batch_file.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::otelcol {
namespace {

using outgoing::QueueStore;

std::string direct_mark_of(const queue::Log& log, const std::string& key) {
  return fmt::format("{}/{:016x}.direct", log.folder(), queue::checksum(key));
}

// Returns the number of items that were moved.
Result<uint64_t> move_if_direct(queue::FileSystem& files, QueueStore& batch, const std::string& key,
                                QueueStore& exporter) {
  TRY(batch.open());
  TRY(batch.check_complete());
  const auto logs = batch.queues_of(key);
  if (logs.empty() || !files.open(direct_mark_of(*logs.back(), key), queue::OpenMode::read_only))
    return 0;
  const uint64_t own = number_of(outgoing::destinations_of_reader(key).front());
  for (const auto& log : logs) {
    std::vector<queue::Withheld> withheld = log->withheld_by(key);
    for (const queue::Withheld& each : withheld)
      if (each.destination == own) log->pass_over(key, each.until);
    // This dummy alias matches no record. An exporter only adds aliases to a log that has some.
    withheld.push_back({own ^ (uint64_t{1} << 63), log->end()});
    log->withhold(key, std::move(withheld));
    for (const std::string& other : log->reader_keys())
      if (other != key) outgoing::SharedBacklogs({}, {key}).withhold_from_others(*log, other);
  }
  const uint64_t items = batch.waiting_for(key).pending[0];
  TRY(batch.move_reader(key, exporter, QueueStore::Order::last));
  if (batch.reader_keys().empty()) batch.destroy();
  return items;
}

// Returns the queues of batch processors that have this reader and no owner.
std::vector<outgoing::QueuePlace> find_removed_batches(const outgoing::QueueContext& context,
                                                       const outgoing::QueuePlace& exporter,
                                                       otlp::Signal signal,
                                                       const std::string& key) {
  if (context.dry_run != nullptr || context.stored == nullptr || context.stored->sends_by_command())
    return {};
  std::vector<outgoing::QueuePlace> found;
  const auto any_batch =
      std::filesystem::path(exporter.component).replace_filename("otelcol.processor.batch.");
  for (const std::string& component : context.stored->relatives_of(any_batch)) {
    const outgoing::QueuePlace place{component, fmt::format("batch/{}", otlp::name_of(signal))};
    context.stored->if_unclaimed(place.own(), [&] {
      if (contains(QueueStore::peek_reader_keys(*context.files, place.own()), key))
        found.push_back(place);
    });
  }
  return found;
}

}  // namespace

void note_if_direct(queue::FileSystem& files, const queue::Log& log, const std::string& key,
                    std::string_view output_name) {
  if (output_name == outgoing::destination_of_reader(key).name + ".input") {
    (void)files.open(direct_mark_of(log, key), queue::OpenMode::create);
  } else {
    (void)files.remove(direct_mark_of(log, key));
  }
}

bool take_over_removed_batches(const outgoing::QueueContext& context,
                               const outgoing::QueuePlace& exporter, otlp::Signal signal,
                               const std::string& key, QueueStore& store) {
  bool has_moved = false;
  for (const outgoing::QueuePlace& place : find_removed_batches(context, exporter, signal, key)) {
    // A processor that was only renamed sends its backlog itself.
    if (context.stored->has_new_owner(place, key, outgoing::StoredData::Among::same_item)) continue;
    Result<uint64_t> items = 0;
    context.stored->if_unclaimed(place.own(), [&] {
      QueueStore batch({place.own(),
                        context.clock,
                        context.logger,
                        finish_batch_file(signal),
                        {},
                        context.files});
      items = move_if_direct(*context.files, batch, key, store);
    });
    if (!items) {
      context.logger.warn("can't take over the data of a removed processor",
                          {{"folder", place.component}, {"err", items.error()}});
    } else if (*items > 0) {
      context.logger.info("going on with the data of a removed processor",
                          {{"folder", place.component}, {"items", *items}});
    }
    has_moved |= !items || *items > 0;
  }
  return has_moved;
}

}  // namespace alloy::otelcol
