#include "components/pyroscope/ebpf/collector.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "components/pyroscope/shared/scope_labels.h"

namespace alloy::pyroscope::ebpf {
namespace {

bool shows_label(const Arguments& arguments) {
  return arguments.comm == "label" || arguments.comm == "both";
}
bool shows_frame(const Arguments& arguments) {
  return arguments.comm == "stackframe" || arguments.comm == "both";
}

std::string program_of(int pid) {
  std::error_code error;
  return std::filesystem::read_symlink(fmt::format("/proc/{}/exe", pid), error).filename().string();
}

// Tells whether the arguments allow reading the names that an interpreter's compiler has written
// for perf.
bool reads_perf_map(const Arguments& arguments, std::string_view program) {
  const std::pair<std::string_view, bool> interpreters[] = {
      {"python", arguments.python_enabled}, {"perl", arguments.perl_enabled},
      {"php", arguments.php_enabled},       {"java", arguments.hotspot_enabled},
      {"ruby", arguments.ruby_enabled},     {"node", arguments.v8_enabled},
      {"dotnet", arguments.dotnet_enabled}};
  for (const auto& [name, is_enabled] : interpreters)
    if (program.starts_with(name)) return is_enabled;
  return true;
}

}  // namespace

ScriptLanguages script_languages_of(const Arguments& arguments) {
  return {.python = arguments.python_enabled,
          .ruby = arguments.ruby_enabled,
          .php = arguments.php_enabled,
          .perl = arguments.perl_enabled};
}

std::vector<Label> ProcessProfile::passed_labels(std::string_view version) const {
  LabelBuilder builder;
  builder.reset(labels.labels());
  builder.set(metric_name_label, kind == Kind::waiting ? "offcpu" : "process_cpu");
  add_scope_labels(builder, "com.grafana.alloy/pyroscope.ebpf", version);
  return {builder.labels().begin(), builder.labels().end()};
}

size_t Collector::StackHash::operator()(const Stack& stack) const {
  uint64_t hash = stack.thread_name.size();
  for (const uint64_t address : stack.addresses) hash = key_of(hash ^ hash >> 32, address);
  return hash;
}

Collector::Collector(const Arguments& arguments)
    : arguments_(arguments),
      symbolizer_(
          {.files_max = static_cast<size_t>(std::max<int64_t>(arguments.symb_cache_size, 1)),
           .demangling = demangling_of(arguments.demangle),
           .shows_addresses = arguments.reporter_unsymbolized_stubs,
           .names_functions = arguments.debug_info.on_target_symbolization,
           .go_table = arguments.go_enabled ? GoTable::used : GoTable::ignored}),
      programs_({.v8 = arguments.v8_enabled,
                 .hotspot = arguments.hotspot_enabled,
                 .dotnet = arguments.dotnet_enabled}),
      scripts_(script_languages_of(arguments)) {
  // Loading the kernel's symbols takes long, so it is done now, before samples arrive.
  if (arguments.kernel_frames) (void)symbolizer_.find_in_kernel(0);
}

void Collector::set_targets(ProcessTargets targets) {
  targets_ = std::move(targets);
  scripts_.set_targets(targets_);
  for (auto& [pid, process] : processes_)
    if (const LabelSet* labels = targets_.find(pid)) process.labels = *labels;
}

Collector::Process* Collector::process_of(int pid) {
  if (pid <= 0) return nullptr;  // The CPU was idle, or the process is invisible to us.
  const auto [known, is_new] = processes_.try_emplace(pid);
  Process& process = known->second;
  if (is_new) {
    if (const LabelSet* labels = targets_.find(pid)) process.labels = *labels;
  }
  if (process.labels.empty()) return nullptr;
  // The process's code is examined now, as it may have ended by the time its profile is made.
  if (process.code.pid == 0) {
    process.code = programs_.code_of(pid);
    scripts_.identify(pid);
  }
  return &process;
}

Collector::Stack Collector::stack_of(const StackSample& sample, ScriptStack& script,
                                     Process& process) {
  Stack stack{.addresses = programs_.addresses_of(sample, process.code, script), .thread_name = {}};
  if (shows_label(arguments_) || shows_frame(arguments_)) {
    stack.thread_name = trim(
        read_file(fmt::format("/proc/{}/task/{}/comm", sample.pid, sample.thread)).value_or(""));
  }
  return stack;
}

void Collector::add(const StackSample& sample) {
  Process* process = process_of(sample.pid);
  if (process == nullptr) return;
  ScriptStack script = scripts_.take(sample);
  Stack stack = stack_of(sample, script, *process);
  put_script(script, process->places, stack.addresses);
  ++process->stacks[std::move(stack)];
}

void Collector::add_waiting(const StackSample& sample) {
  Process* process = process_of(sample.pid);
  if (process == nullptr) return;
  Waiting waiting{.pid = sample.pid, .since = sample.time, .script = scripts_.take(sample)};
  waiting.stack = stack_of(sample, waiting.script, *process);
  waiting_.emplace(sample.thread, std::move(waiting));
}

// A thread may resume on a CPU whose events were read before those of the CPU where it stopped. So
// the previous call's events are matched once more.
void Collector::resume(std::vector<ResumedThread> resumed) {
  std::vector<ResumedThread> all = std::exchange(resumed_, std::move(resumed));
  all.insert(all.end(), resumed_.begin(), resumed_.end());
  if (waiting_.empty()) return;
  std::ranges::sort(all, {}, &ResumedThread::time);
  for (const auto& [thread, time] : all) {
    auto [next, end] = waiting_.equal_range(thread);
    while (next != end) {
      Waiting& waiting = next->second;
      if (waiting.since >= time) {
        ++next;
        continue;
      }
      if (Process* process = process_of(waiting.pid)) {
        put_script(waiting.script, process->places, waiting.stack.addresses);
        process->waiting[waiting.stack] += static_cast<int64_t>(time - waiting.since);
      }
      next = waiting_.erase(next);
    }
  }
}

void Collector::find_names(int pid, Process& process) {
  process.seen = {.pid = pid, .regions = std::move(process.code.regions), .compiled = {}};
  std::set<uint64_t> addresses;
  for (const Stacks* stacks : {&process.stacks, &process.waiting}) {
    for (const auto& [stack, value] : *stacks) {
      visit_frames(stack.addresses, [&](FrameKind kind, uint64_t address) {
        if (kind == FrameKind::program) addresses.insert(address);
      });
    }
  }
  for (const uint64_t address : addresses) symbolizer_.want(process.seen, address);
  if (reads_perf_map(arguments_, program_of(pid)))
    Symbolizer::read_compiled(process.seen, addresses);
}

std::vector<ProcessProfile> Collector::finish(WallTime started, Duration duration,
                                              const std::function<void()>& meanwhile) {
  using Kind = ProcessProfile::Kind;
  std::map<int, Process> processes = std::exchange(processes_, {});
  std::erase_if(processes, [](const auto& process) {
    return process.second.stacks.empty() && process.second.waiting.empty();
  });
  for (auto& [pid, process] : processes) {
    find_names(pid, process);
    if (meanwhile) meanwhile();
  }
  std::vector<ProcessProfile> profiles;
  for (const auto& [pid, process] : processes) {
    for (const Kind kind : {Kind::running, Kind::waiting}) {
      const bool is_empty = (kind == Kind::running ? process.stacks : process.waiting).empty();
      if (!is_empty) profiles.push_back(make_profile(pid, process, kind, started, duration));
    }
    if (meanwhile) meanwhile();
  }
  // Threads that have ended would never resume, so they are removed.
  std::erase_if(waiting_, [](const auto& entry) {
    std::error_code error;
    const auto& [thread, waiting] = entry;
    return !std::filesystem::exists(fmt::format("/proc/{}/task/{}", waiting.pid, thread), error);
  });
  scripts_.forget_unused();
  symbolizer_.forget_unused();
  programs_.forget_unused();
  return profiles;
}

uint64_t Collector::locate(const Process& process, FrameKind kind, uint64_t address,
                           StackProfile& profile) {
  if (kind == FrameKind::script) {
    const auto& [function, line] = process.places.at(address);
    return profile.locate({.function = function->name(), .file = function->file(), .line = line});
  }
  const auto function = kind == FrameKind::kernel ? symbolizer_.find_in_kernel(address)
                                                  : symbolizer_.find(process.seen, address);
  return profile.locate({.function = function.name, .file = function.file});
}

ProcessProfile Collector::make_profile(int pid, const Process& process, ProcessProfile::Kind kind,
                                       WallTime started, Duration duration) {
  const bool is_waiting = kind == ProcessProfile::Kind::waiting;
  const int64_t period = is_waiting ? 1 : 1'000'000'000 / arguments_.sample_rate;
  // As in Grafana Alloy, off-CPU profiles have no period type.
  StackProfile profile(
      {{is_waiting ? "offcpu" : "cpu", "nanoseconds"}},
      is_waiting ? StackProfile::ValueType{"", ""} : StackProfile::ValueType{"cpu", "nanoseconds"},
      period);
  ProcessProfile result{.labels = process.labels, .kind = kind, .encoded = {}};
  std::map<std::pair<FrameKind, uint64_t>, uint64_t> locations;
  for (const auto& [stack, count] : is_waiting ? process.waiting : process.stacks) {
    std::vector<uint64_t> frames;
    visit_frames(stack.addresses, [&](FrameKind kind, uint64_t address) {
      if (kind == FrameKind::kernel && !arguments_.kernel_frames) return;
      const auto [known, is_new] = locations.try_emplace({kind, address});
      if (is_new) known->second = locate(process, kind, address, profile);
      frames.push_back(known->second);
    });
    if (shows_frame(arguments_) && !stack.thread_name.empty())
      frames.push_back(profile.locate({.function = stack.thread_name}));
    const std::string id = fmt::format("{}", pid);
    std::vector<StackProfile::SampleLabel> labels;
    if (shows_label(arguments_) && !stack.thread_name.empty())
      labels.push_back({"comm", stack.thread_name});
    if (arguments_.pid_label) labels.push_back({"pid", id});
    const int64_t value = count * period;
    profile.add(std::move(frames), {&value, 1}, labels);
    result.samples += is_waiting ? 1 : static_cast<uint64_t>(count);
  }
  result.encoded = profile.encode(started, duration);
  return result;
}

}  // namespace alloy::pyroscope::ebpf
