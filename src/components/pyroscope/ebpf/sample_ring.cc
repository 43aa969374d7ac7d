#include "components/pyroscope/ebpf/sample_ring.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <linux/perf_event.h>
#include <sys/mman.h>
#include <unistd.h>

namespace alloy::pyroscope::ebpf {
namespace {

// As much as the kernel allows everybody by default (kernel.perf_event_mlock_kb).
constexpr size_t data_pages = 128;
// The front of a sample: the kernel follows at most 127 frames, and the registers come behind them.
constexpr size_t front_bytes = 1200;

size_t page_bytes() {
  static const auto size = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return size;
}

uint64_t head_of(void* memory) {
  auto* page = static_cast<perf_event_mmap_page*>(memory);
  return std::atomic_ref(page->data_head).load(std::memory_order_acquire);
}

}  // namespace

bool read_sample(std::span<const char> record, StackSample& sample) {
  const std::span words(reinterpret_cast<const uint64_t*>(record.data()),
                        record.size() / sizeof(uint64_t));
  if (words.size() < 3) return false;
  sample.pid = static_cast<int>(words[0] & UINT32_MAX);
  sample.thread = static_cast<int>(words[0] >> 32);
  sample.time = words[1];
  const uint64_t count = words[2];
  if (count > words.size() - 3) return false;
  sample.addresses = words.subspan(3, count);
  // Next come the registers' kind (0 if there are none), the registers, the stack's size and the
  // stack.
  std::span<const uint64_t> rest = words.subspan(3 + count);
  constexpr uint64_t registers_of_64_bits = 2;
  if (rest.size() < 5 || rest[0] != registers_of_64_bits) return true;
  sample.registers = {.frame_pointer = rest[1], .stack_pointer = rest[2], .instruction = rest[3]};
  const uint64_t size = rest[4];
  rest = rest.subspan(5);
  // After the stack, the kernel says how much of it could be read.
  if (size == 0 || rest.size() <= size / sizeof(uint64_t)) return true;
  const uint64_t used = std::min(size, rest[size / sizeof(uint64_t)]);
  sample.stack = {.address = sample.registers->stack_pointer,
                  .bytes = {reinterpret_cast<const char*>(rest.data()), used}};
  return true;
}

size_t SampleRing::data_bytes() { return data_pages * page_bytes(); }
size_t SampleRing::memory_bytes() { return page_bytes() + data_bytes(); }

int SampleRing::map() {
  void* memory =
      ::mmap(nullptr, memory_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED, descriptor_, 0);
  if (memory == MAP_FAILED) return errno;
  memory_ = memory;
  return 0;
}

SampleRing::~SampleRing() {
  if (memory_ != nullptr) ::munmap(memory_, memory_bytes());
  ::close(descriptor_);
}

void SampleRing::copy(uint64_t position, size_t size, std::vector<uint64_t>& words) const {
  const char* data = static_cast<const char*>(memory_) + page_bytes();
  words.resize(size / record_unit + 1);
  auto* copy = reinterpret_cast<char*>(words.data());
  const size_t begin = position % data_bytes();
  const size_t first = std::min(size, data_bytes() - begin);
  std::memcpy(copy, data + begin, first);
  std::memcpy(copy + first, data, size - first);
}

// Samples wait for the watching thread only until the ring is half full, or they would be lost.
uint64_t SampleRing::end_of_taking(uint64_t head) const {
  const uint64_t seen = seen_.load(std::memory_order_acquire);
  return is_looked_at_ && head - seen <= data_bytes() / 2 ? seen : head;
}

uint64_t SampleRing::take(const std::function<void(const StackSample&)>& visit,
                          std::vector<ResumedThread>* resumed) {
  auto* page = static_cast<perf_event_mmap_page*>(memory_);
  const char* data = static_cast<const char*>(memory_) + page_bytes();
  const size_t size = data_bytes();
  uint64_t tail = page->data_tail;
  const uint64_t head = std::max(tail, end_of_taking(head_of(memory_)));
  uint64_t lost = 0;
  // Records are aligned: a header never lies on both sides of the end.
  while (tail < head) {
    const char* begin = data + tail % size;
    perf_event_header header = {};
    std::memcpy(&header, begin, sizeof header);
    if (header.size < sizeof header || header.size > head - tail) break;
    std::span record(begin, header.size);
    if (size - tail % size < header.size) {
      copy(tail, header.size, taken_record_);
      record = {reinterpret_cast<const char*>(taken_record_.data()), header.size};
    }
    record = record.subspan(sizeof header);
    StackSample sample;
    if (header.type == PERF_RECORD_SAMPLE && read_sample(record, sample)) visit(sample);
    const bool is_stop = (header.misc & PERF_RECORD_MISC_SWITCH_OUT) != 0;
    if (header.type == PERF_RECORD_SWITCH_CPU_WIDE && !is_stop && resumed != nullptr &&
        record.size() >= 3 * record_unit) {
      uint64_t words[3];  // The record: the previous thread, the resumed pid and tid, the time.
      std::memcpy(words, record.data(), sizeof words);
      resumed->push_back({static_cast<int>(words[1] >> 32), words[2]});
    }
    if (header.type == PERF_RECORD_LOST && record.size() >= 2 * record_unit) {
      uint64_t count = 0;
      std::memcpy(&count, record.data() + record_unit, sizeof count);
      lost += count;
    }
    tail += header.size;
  }
  std::atomic_ref(page->data_tail).store(head, std::memory_order_release);
  return lost;
}

void SampleRing::begin_looking() {
  seen_ = head_of(memory_);
  is_looked_at_ = true;
}

void SampleRing::look(const std::function<void(const StackSample&)>& visit) {
  auto* page = static_cast<perf_event_mmap_page*>(memory_);
  const auto tail = [page]() -> uint64_t {
    return std::atomic_ref(page->data_tail).load(std::memory_order_acquire);
  };
  const uint64_t head = head_of(memory_);
  uint64_t position = std::max(seen_.load(), tail());
  while (position < head) {
    copy(position, sizeof(perf_event_header), seen_record_);
    perf_event_header header = {};
    std::memcpy(&header, seen_record_.data(), sizeof header);
    const bool is_sound = header.size >= sizeof header && header.size <= head - position;
    if (is_sound) copy(position, std::min<size_t>(header.size, front_bytes), seen_record_);
    // Once the record has been taken, the kernel may have overwritten it.
    std::atomic_thread_fence(std::memory_order_acquire);
    if (!is_sound || tail() > position) break;
    const std::span record(reinterpret_cast<const char*>(seen_record_.data()),
                           std::min<size_t>(header.size, front_bytes));
    StackSample sample;
    if (header.type == PERF_RECORD_SAMPLE && read_sample(record.subspan(sizeof header), sample))
      visit(sample);
    position += header.size;
  }
  seen_.store(head, std::memory_order_release);
}

}  // namespace alloy::pyroscope::ebpf
