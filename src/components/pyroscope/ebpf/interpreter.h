// The interpreter that a process runs, whatever its language is.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "components/pyroscope/ebpf/loaded_names.h"
#include "components/pyroscope/ebpf/sample_ring.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// The address ranges of the interpreter's main loop. Compilers move its cold parts elsewhere.
class InterpreterLoop {
 public:
  InterpreterLoop() = default;
  InterpreterLoop(NamedAddress function, NamedAddress rare_part)
      : parts_{{{function.address, function.end()}, {rare_part.address, rare_part.end()}}} {}
  bool contains(uint64_t address) const {
    return parts_[0].contains(address) || parts_[1].contains(address);
  }
  bool is_empty() const { return parts_[0].begin == 0; }

 private:
  struct Part {
    uint64_t begin = 0;
    uint64_t end = 0;
    bool contains(uint64_t address) const { return address >= begin && address < end; }
  };
  std::array<Part, 2> parts_ = {};
};

struct ScriptStack {
  // Decides whether the native callers of the interpreter are shown.
  enum class Callers : uint8_t { hidden, shown };

  // The frames, innermost first. An entry without a function marks a new call of the interpreter,
  // or the end of a virtual machine's frame.
  std::vector<ScriptFrame> frames;
  InterpreterLoop loop = {};  // The script's functions replace the frames of this loop.
  Callers callers = Callers::hidden;
};

// Only one thread at a time may use an interpreter.
class Interpreter {
 public:
  virtual ~Interpreter() = default;
  // Returns the stack of the sampled thread, which must not have run on since.
  virtual ScriptStack read(const StackSample& sample) = 0;
  // Returns false once the process has ended or runs another program.
  virtual bool is_there() = 0;
};

struct ScriptLanguages {
  bool python = true;
  bool ruby = true;
  bool php = true;
  bool perl = true;
  bool any() const { return python || ruby || php || perl; }
};

// This class is thread-safe.
class InterpreterFinder {
 public:
  explicit InterpreterFinder(ScriptLanguages languages) : languages_(languages) {}
  // Returns null if the process runs no interpreter.
  std::unique_ptr<Interpreter> find(int pid);

 private:
  // These return null unless the region is from the file of an interpreter whose version is known.
  std::unique_ptr<Interpreter> find_python(int pid, const MemoryRegion& region, int minor);
  std::unique_ptr<Interpreter> find_ruby(int pid, const MemoryRegion& region);
  std::unique_ptr<Interpreter> find_php(int pid, const MemoryRegion& region);
  std::unique_ptr<Interpreter> find_perl(int pid, const MemoryRegion& region);

  const ScriptLanguages languages_;
  LoadedNames names_;
};

// Returns Python 3's minor version if the path looks like that of its program or library.
std::optional<int> python_version_of(std::string_view path);

}  // namespace alloy::pyroscope::ebpf
