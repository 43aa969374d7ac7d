#include "components/pyroscope/ebpf/interpreter.h"

#include <charconv>

#include "components/pyroscope/ebpf/perl/perl_stacks.h"
#include "components/pyroscope/ebpf/php/php_stacks.h"
#include "components/pyroscope/ebpf/python/python_stacks.h"
#include "components/pyroscope/ebpf/ruby/ruby_stacks.h"

namespace alloy::pyroscope::ebpf {
namespace {

class PythonInterpreter final : public Interpreter {
 public:
  PythonInterpreter(PythonStacks stacks, const InterpreterLoop& loop)
      : stacks_(std::move(stacks)), loop_(loop) {}
  ScriptStack read(const StackSample& sample) override {
    return {.frames = stacks_.read(sample.thread, sample.time), .loop = loop_};
  }
  bool is_there() override { return stacks_.is_there(); }

 private:
  PythonStacks stacks_;
  InterpreterLoop loop_;
};

class RubyInterpreter final : public Interpreter {
 public:
  RubyInterpreter(RubyStacks stacks, const InterpreterLoop& loop)
      : stacks_(std::move(stacks)), loop_(loop) {}
  ScriptStack read(const StackSample& sample) override {
    std::optional<uint64_t> stack_pointer;
    if (sample.registers) stack_pointer = sample.registers->stack_pointer;
    return {.frames = stacks_.read(stack_pointer, sample.time),
            .loop = loop_,
            .callers = ScriptStack::Callers::shown};
  }
  bool is_there() override { return stacks_.is_there(); }

 private:
  RubyStacks stacks_;
  InterpreterLoop loop_;
};

// Stands for an interpreter that can't tell its version yet, so that it is soon looked for again.
class StartingInterpreter final : public Interpreter {
 public:
  ScriptStack read(const StackSample&) override { return {}; }
  bool is_there() override { return false; }
};

// An interpreter whose scripts can only be found on the first thread of the process.
template <class Stacks>
class FirstThreadInterpreter final : public Interpreter {
 public:
  FirstThreadInterpreter(Stacks stacks, const InterpreterLoop& loop)
      : stacks_(std::move(stacks)), loop_(loop) {}
  ScriptStack read(const StackSample& sample) override {
    if (sample.thread != sample.pid) return {};
    return {.frames = stacks_.read(sample.time), .loop = loop_};
  }
  bool is_there() override { return stacks_.is_there(); }

 private:
  Stacks stacks_;
  InterpreterLoop loop_;
};

}  // namespace

// Accepts names such as "python3.11", "libpython3.11.so.1.0" and "python3.13t".
std::optional<int> python_version_of(std::string_view path) {
  constexpr std::string_view prefix = "python3.";
  std::string_view name = program_name_in(path);
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  int minor = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), minor);
  if (error != std::errc()) return std::nullopt;
  return minor;
}

std::unique_ptr<Interpreter> InterpreterFinder::find_python(int pid, const MemoryRegion& region,
                                                            int minor) {
  constexpr std::string_view names[] = {"_PyRuntime", "_PyEval_EvalFrameDefault",
                                        "_PyEval_EvalFrameDefault.cold"};
  const auto found = names_.find(pid, region, names);
  // The executable may only be a launcher, with the interpreter in a shared library.
  if (found[0].address == 0 || found[1].address == 0) return nullptr;
  auto stacks = PythonStacks::create(minor, found[0].address, RemoteMemory(pid));
  if (!stacks) return nullptr;
  return std::make_unique<PythonInterpreter>(*std::move(stacks),
                                             InterpreterLoop(found[1], found[2]));
}

std::unique_ptr<Interpreter> InterpreterFinder::find_ruby(int pid, const MemoryRegion& region) {
  constexpr std::string_view names[] = {"ruby_version", "rb_vm_exec", "rb_vm_exec.cold",
                                        "ruby_single_main_ractor",
                                        "ruby_current_execution_context_ptr"};
  const auto found = names_.find(pid, region, names);
  const NamedAddress& context = found[3].address != 0 ? found[3] : found[4];
  if (found[0].address == 0 || found[1].address == 0 || context.address == 0) return nullptr;
  RemoteMemory memory(pid);
  constexpr size_t version_bytes = 4;  // The patch number of the version doesn't matter.
  const auto layout = ruby_layout(memory.text(found[0].address, version_bytes));
  if (!layout) return nullptr;
  return std::make_unique<RubyInterpreter>(RubyStacks(*layout, context.address, std::move(memory)),
                                           InterpreterLoop(found[1], found[2]));
}

std::unique_ptr<Interpreter> InterpreterFinder::find_php(int pid, const MemoryRegion& region) {
  constexpr std::string_view names[] = {"executor_globals", "module_registry", "execute_ex",
                                        "execute_ex.cold"};
  const auto found = names_.find(pid, region, names);
  if (found[0].address == 0 || found[1].address == 0 || found[2].address == 0) return nullptr;
  RemoteMemory memory(pid);
  if (!has_php_modules(found[1].address, memory)) return std::make_unique<StartingInterpreter>();
  const auto layout = php_layout(found[1].address, memory);
  if (!layout) return nullptr;
  return std::make_unique<FirstThreadInterpreter<PhpStacks>>(
      PhpStacks(*layout, found[0].address, std::move(memory)), InterpreterLoop(found[2], found[3]));
}

std::unique_ptr<Interpreter> InterpreterFinder::find_perl(int pid, const MemoryRegion& region) {
  // Only builds of Perl with threads have PL_thr_key.
  constexpr std::string_view names[] = {"PL_curinterp", "PL_version", "Perl_runops_standard",
                                        "Perl_runops_debug", "PL_thr_key"};
  const auto found = names_.find(pid, region, names);
  if (found[0].address == 0 || found[2].address == 0 || found[4].address == 0) return nullptr;
  RemoteMemory memory(pid);
  const auto layout = perl_layout(memory.record<uint8_t>(found[1].address));
  if (!layout) return nullptr;
  return std::make_unique<FirstThreadInterpreter<PerlStacks>>(
      PerlStacks(*layout, found[0].address, std::move(memory)),
      InterpreterLoop(found[2], found[3]));
}

std::unique_ptr<Interpreter> InterpreterFinder::find(int pid) {
  if (!languages_.any()) return nullptr;
  for (const MemoryRegion& region : regions_of(pid)) {
    if (region.inode == 0) continue;
    std::unique_ptr<Interpreter> found;
    if (const auto minor = python_version_of(region.path); minor && languages_.python)
      found = find_python(pid, region, *minor);
    const std::string_view name = program_name_in(region.path);
    if (languages_.ruby && name.starts_with("ruby")) found = find_ruby(pid, region);
    if (languages_.php && name.starts_with("php")) found = find_php(pid, region);
    if (languages_.perl && name.starts_with("perl")) found = find_perl(pid, region);
    if (found) return found;
  }
  return nullptr;
}

}  // namespace alloy::pyroscope::ebpf
