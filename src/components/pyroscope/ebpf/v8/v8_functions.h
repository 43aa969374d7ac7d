// The names, files and lines of JavaScript functions, read from the objects of V8.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/script_function.h"
#include "components/pyroscope/ebpf/v8/v8_heap.h"

namespace alloy::pyroscope::ebpf {

struct V8Script {
  std::string file;
  int64_t first_line = 0;           // 0 if the script's text couldn't be read.
  std::vector<uint32_t> line_ends;  // The character offset of the end of each line.
};

class V8Functions {
 public:
  // `heap` has to outlive this object.
  explicit V8Functions(V8Heap& heap) : heap_(heap) {}

  // `shared` is the object that the closures of a function share; the result is null if it is
  // something else. The instructions of the function are values of V8Position::character().
  std::shared_ptr<const ScriptFunction> find(uint64_t shared, uint64_t now);

 private:
  struct Declaration {
    std::string name;
    uint64_t character = 0;  // The function's start in its script.
  };
  // Reads a function's name and source position from its scope object.
  Declaration declaration_in(uint64_t scope);
  std::shared_ptr<const ScriptFunction> read_function(uint64_t shared, uint64_t now);
  std::shared_ptr<const V8Script> read_script(uint64_t script);

  V8Heap& heap_;
  AddressCache<ScriptFunction> functions_{Trust::lasting};
  AddressCache<V8Script> scripts_{Trust::lasting, 5'000};
};

}  // namespace alloy::pyroscope::ebpf
