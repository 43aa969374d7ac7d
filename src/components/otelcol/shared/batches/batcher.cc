#include "components/otelcol/shared/batches/batcher.h"

#include <algorithm>
#include <utility>

#include "base/memory/memory_share.h"
#include "components/shared/outgoing/write_behind.h"
#include "signals/otlp/pieces.h"

namespace alloy::otelcol {
namespace {

// Each sender's batch has a file. Beyond this many, the oldest batch is closed early.
constexpr size_t open_batches_max = 1024;

// The file of a batch keeps it safe until the log has written it or it is sent.
class KeptBatch final : public outgoing::KeptDelivery {
 public:
  KeptBatch(std::shared_ptr<BatchFile> file, DeliveryPointer delivery)
      : KeptDelivery(std::move(delivery)), file_(std::move(file)) {}
  void done() override {
    std::exchange(file_, nullptr)->settle();
    KeptDelivery::done();
  }

 private:
  std::shared_ptr<BatchFile> file_;
};

// Returns the hard size limit of a batch, whatever the settings say. Every output may hold several
// copies of a batch at once, so many batches must fit into the memory limit.
size_t batch_bytes_max(const MemoryBudget* memory) {
  return bytes_of_share(memory, {.parts = 128, .bytes_max = 16 << 20});
}

}  // namespace

size_t Batcher::size_of(size_t items, size_t bytes) const {
  return rules_.batch.sizer == "items" ? items : bytes;
}

void Batcher::add(const QueueRecord& content, size_t items, const DeliveryPointer& delivery,
                  Waits waits) {
  const auto size_max = static_cast<size_t>(rules_.batch.max_size);
  const size_t size = size_of(items, content.encoded.size());
  auto batch = open_.find(content.client);
  const size_t gathered = batch == open_.end() ? 0
                                               : size_of(batch->second.file->items(),
                                                         batch->second.file->bytes().size());
  if (size_max == 0 || gathered + size <= size_max)
    return add_part(content, items, delivery, waits);
  // The first part fills the open batch. In bytes, all items are taken to be of the same size.
  const size_t item_size = std::max<size_t>(1, size / std::max<size_t>(1, items));
  const size_t items_max = std::max<size_t>(1, size_max / item_size);
  const size_t room = (size_max - std::min(size_max, gathered)) / item_size;
  if (room == 0 && batch != open_.end()) close(batch);
  // Each part repeats its resource, so together they can be far larger than the request.
  bool is_first = true;
  const otlp::PieceLimits limits{.first_items = room > 0 ? room : items_max, .items = items_max};
  otlp::for_each_piece(options_.signal, content.encoded, limits, [&](const otlp::Part& part) {
    batch = open_.find(content.client);
    if (!std::exchange(is_first, false) && batch != open_.end()) close(batch);
    add_part({content.client, part.encoded}, part.items, delivery, waits);
    return true;
  });
}

void Batcher::add_part(const QueueRecord& content, size_t items, const DeliveryPointer& delivery,
                       Waits waits) {
  auto batch = open_.find(content.client);
  const bool is_added = batch != open_.end() &&
                        batch->second.file->bytes().size() + content.encoded.size() <=
                            batch_bytes_max(options_.memory) &&
                        batch->second.file->add(content.encoded, items);
  if (!is_added) {
    if (batch != open_.end()) close(batch);
    batch = open(content);
    const bool has_room = batch->second.file->add(content.encoded, items);
    ASSERT(has_room);
  }
  gathered_.pending = gathered_.pending + queue::Counts{items, content.encoded.size()};
  ++gathered_.records_pending;
  const BatchFile& file = *batch->second.file;
  if (delivery && waits == Waits::until_sent) {
    batch->second.waiting.push_back(delivery);
  } else if (delivery && !file.is_safe()) {
    batch->second.unsafe.push_back(delivery);
  }
  const size_t size = size_of(file.items(), file.bytes().size());
  if (std::cmp_greater_equal(size, rules_.batch.min_size) || rules_.batch.flush_timeout <= 0s)
    close(batch);
}

Batcher::OpenBatches::iterator Batcher::open(const QueueRecord& first) {
  if (open_.size() >= open_batches_max) {
    close(std::ranges::min_element(open_, {},
                                   [](const auto& each) { return each.second.opened_at; }));
  }
  Open batch{.file = files_->take(first.client.size() + first.encoded.size()),
             .opened_at = options_.clock.steady()};
  batch.file->start(first.client, first.encoded.size(), rules_.safety);
  return open_.emplace(first.client, std::move(batch)).first;
}

void Batcher::close(OpenBatches::iterator batch) {
  const auto node = open_.extract(batch);
  Open& closed = node.mapped();
  BatchFile& file = *closed.file;
  const queue::RecordInfo info = file.info();
  const size_t requests = info.counts[record_joined_count] + size_t{1};
  ASSERT(gathered_.records_pending >= requests);
  gathered_.records_pending -= requests;
  gathered_.pending = gathered_.pending - queue::Counts{file.items(), file.bytes().size()};
  ASSERT(!open_.empty() || gathered_.pending == queue::Counts{});
  const otlp::Batch content{.signal = options_.signal,
                            .encoded = file.bytes(),
                            .items = file.items(),
                            .delivery = Delivery::join(std::move(closed.waiting))};
  std::string head = queue_record_head({node.key(), file.bytes()});
  auto kept = std::make_unique<KeptBatch>(closed.file, Delivery::join(std::move(closed.unsafe)));
  queue::Log& log = *options_.log;
  uint64_t sequence = 0;
  // Batch files don't keep their order through a power loss, whereas the queue's log does.
  if (file.is_safe() && file.safety() == BatchFile::Safety::from_kill &&
      log.can_share(rules_.unwritten_max)) {
    sequence = log.share({.header = {.info = info},
                          .payload = std::move(head),
                          .shared = file.bytes(),
                          .memory = memory_of(closed.file)},
                         &file.announcement(), std::move(kept));
  } else {
    const std::string_view parts[] = {head, file.bytes()};
    sequence = log.append(info, parts, &file.announcement());
    // While the disk refuses the record, only the number in its file gives the batch its place.
    if (file.safety() == BatchFile::Safety::from_power_loss && !log.sync())
      file.sync_announcement();
    log.keep(sequence, std::move(kept));
  }
  options_.closed(sequence, content);
}

std::optional<SteadyTime> Batcher::close_due() {
  const SteadyTime now = options_.clock.steady();
  std::optional<SteadyTime> next;
  for (auto batch = open_.begin(); batch != open_.end();) {
    const SteadyTime due = batch->second.opened_at + rules_.batch.flush_timeout;
    if (due <= now) {
      close(batch++);
      continue;
    }
    next = std::min(due, next.value_or(due));
    ++batch;
  }
  return next;
}

void Batcher::abandon() {
  for (const auto& [client, batch] : std::exchange(open_, {})) {
    for (const DeliveryPointer& delivery : batch.unsafe) delivery->fail();
    for (const DeliveryPointer& delivery : batch.waiting) delivery->fail();
  }
  gathered_ = {};
}

void Batcher::sync() {
  for (auto next = open_.begin(); next != open_.end();) {
    const auto batch = next++;
    batch->second.file->keep_from_power_loss();
    if (!batch->second.file->is_safe()) close(batch);
  }
}

void Batcher::close_all() {
  while (!open_.empty()) close(open_.begin());
}

}  // namespace alloy::otelcol
