// The functions that threads run in CPython, read from the memory of their process while that goes
// on.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/python/python_layout.h"
#include "components/pyroscope/ebpf/remote_memory.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// Only one thread at a time may use this class. All calls block briefly.
class PythonStacks {
 public:
  // Returns nothing if Python 3.`minor` is unknown. `runtime` is the address of _PyRuntime.
  static std::optional<PythonStacks> create(int minor, uint64_t runtime, RemoteMemory memory);

  // Returns a thread's functions, innermost first. The result is empty if it runs none, or its
  // stack kept changing during the read. `thread` is the id in our namespace; `now` is in
  // nanoseconds.
  std::vector<ScriptFrame> read(int thread, uint64_t now);
  // Returns false once the process has ended or runs another program.
  bool is_there() { return memory_.word(runtime_ + layout_.runtime_interpreters) != 0; }

 private:
  struct Frame {
    uint64_t code = 0;
    uint64_t instruction = 0;
    bool operator==(const Frame&) const = default;
  };
  // Threads without a Python state are searched for again at some samples, ever more rarely.
  struct Thread {
    int own_id = 0;
    uint64_t misses = 0;
  };

  PythonStacks(const PythonLayout& layout, uint64_t runtime, RemoteMemory memory)
      : layout_(layout), runtime_(runtime), memory_(std::move(memory)) {}
  // The address of Python's description of the thread; 0: it has none.
  uint64_t state_of(int thread);
  void find_states();
  // The id that the kernel has for a thread, as its process sees it.
  int id_of(uint64_t state);
  uint64_t frame_of(uint64_t state);
  std::vector<Frame> walk(uint64_t frame);
  std::shared_ptr<const ScriptFunction> function_at(uint64_t code, uint64_t now);
  std::shared_ptr<const ScriptFunction> read_function(uint64_t code);
  std::string text_at(uint64_t address);

  PythonLayout layout_;
  uint64_t runtime_ = 0;
  RemoteMemory memory_;
  std::unordered_map<int, Thread> threads_;   // The key is the thread's id in our namespace.
  std::unordered_map<int, uint64_t> states_;  // The key is the id in the process's namespace.
  AddressCache<ScriptFunction> functions_{Trust::brief};
};

}  // namespace alloy::pyroscope::ebpf
