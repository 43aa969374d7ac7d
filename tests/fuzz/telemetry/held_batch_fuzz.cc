// A batch of lines on disk that somebody damaged, with a checksum that is right nevertheless: what
// is read of it is written and read again alike.
#include <cstdlib>
#include <cstring>

#include "components/loki/shared/held_batches.h"
#include "queue/record.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  std::string text(sizeof(uint64_t), '\0');
  text.append(reinterpret_cast<const char*>(data), size);
  const uint64_t sum = queue::checksum(std::string_view(text).substr(sizeof sum));
  std::memcpy(text.data(), &sum, sizeof sum);

  SeriesStore store;
  LogBatchBuilder batch;
  if (!loki::read_held_batch(text, store, batch)) return 0;
  const std::string written = loki::write_held_batch(batch.entries(), store);
  LogBatchBuilder again;
  if (!loki::read_held_batch(written, store, again)) std::abort();
  if (loki::write_held_batch(again.entries(), store) != written) std::abort();
  return 0;
}
