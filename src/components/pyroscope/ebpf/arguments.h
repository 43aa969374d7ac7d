// The arguments of pyroscope.ebpf.
#pragma once

#include <string>
#include <vector>

#include "schema/fields.h"
#include "signals/profiles_receiver.h"
#include "signals/targets.h"

namespace alloy::pyroscope::ebpf {

struct DebugInfoArguments {
  bool on_target_symbolization = true;
  bool upload = false;
  uint32_t cache_size = 262'144;
  bool strip_text_section = false;
  uint32_t queue_size = 256;
  int64_t worker_num = 16;

  static constexpr auto schema() {
    using T = DebugInfoArguments;
    constexpr std::string_view no_uploads = "Symbols are never uploaded.";
    return fields(
        optional<&T::on_target_symbolization>("on_target_symbolization",
                                              "Whether to resolve function names on this machine."),
        optional<&T::upload>("upload", "Whether to upload symbols.").ignored(no_uploads),
        optional<&T::cache_size>("cache_size", "Number of uploads to remember.")
            .ignored(no_uploads),
        optional<&T::strip_text_section>("strip_text_section",
                                         "Whether to leave the code out of uploads.")
            .ignored(no_uploads),
        optional<&T::queue_size>("queue_size", "Number of uploads that may wait.")
            .ignored(no_uploads),
        optional<&T::worker_num>("worker_num", "Number of parallel uploads.").ignored(no_uploads));
  }
  bool operator==(const DebugInfoArguments&) const = default;
};

// Settings for Grafana Alloy's programs in the kernel, which don't exist here.
struct KernelProgramArguments {
  std::string bpf_fs_root = "/sys/fs/bpf/";
  bool obi_process_context_enabled = true;
  bool load_probe = false;
  std::vector<std::string> probe_links;
  bool no_kernel_version_check = false;
  int64_t pid_cache_size = 0;
  int64_t build_id_cache_size = 0;
  int64_t same_file_cache_size = 0;
  int64_t cache_rounds = 0;
  bool go_table_fallback = false;
  int64_t symbols_map_size = 0;
  int64_t pid_map_size = 0;
  bool collect_user_profile = false;
  bool collect_kernel_profile = false;
  uint32_t container_id_cache_size = 0;
  std::vector<std::string> u_probe_links;
  std::string symb_cache_path = "/tmp/symb-cache";

  static constexpr auto schema() {
    using T = KernelProgramArguments;
    constexpr std::string_view kept = "Nothing is loaded into the kernel.";
    constexpr std::string_view old = "Grafana Alloy no longer uses it either.";
    return fields(
        optional<&T::bpf_fs_root>("bpf_fs_root", "Folder of the BPF file system.").ignored(kept),
        optional<&T::obi_process_context_enabled>("obi_process_context_enabled",
                                                  "Whether to take the context of traces from OBI.")
            .ignored(kept),
        optional<&T::load_probe>("load_probe", "Whether to load the program for probes.")
            .ignored(kept),
        optional<&T::probe_links>("probe_links", "Probes to attach.").ignored(kept),
        optional<&T::no_kernel_version_check>("no_kernel_version_check",
                                              "Whether to skip the check of the kernel's version.")
            .ignored(kept),
        optional<&T::pid_cache_size>("pid_cache_size", "Size of the cache of processes.")
            .ignored(old),
        optional<&T::build_id_cache_size>("build_id_cache_size", "Size of the cache of build ids.")
            .ignored(old),
        optional<&T::same_file_cache_size>("same_file_cache_size", "Size of the cache of files.")
            .ignored(old),
        optional<&T::cache_rounds>("cache_rounds", "Rounds for which caches keep entries.")
            .ignored(old),
        optional<&T::go_table_fallback>("go_table_fallback",
                                        "Whether to fall back to Go's symbol table.")
            .ignored(old),
        optional<&T::symbols_map_size>("symbols_map_size", "Size of the map of symbols.")
            .ignored(old),
        optional<&T::pid_map_size>("pid_map_size", "Size of the map of processes.").ignored(old),
        optional<&T::collect_user_profile>("collect_user_profile",
                                           "Whether to collect frames of programs.")
            .ignored(old),
        optional<&T::collect_kernel_profile>("collect_kernel_profile",
                                             "Whether to collect frames of the kernel.")
            .ignored(old),
        optional<&T::container_id_cache_size>("container_id_cache_size",
                                              "Size of the cache of container ids.")
            .ignored(old),
        optional<&T::u_probe_links>("u_probe_links", "Probes to attach in programs.").ignored(old),
        optional<&T::symb_cache_path>("symb_cache_path", "Folder of the cache of symbols.")
            .ignored("Symbols are cached in memory."));
  }
  bool operator==(const KernelProgramArguments&) const = default;
};

struct Arguments {
  std::vector<ProfilesReceiverPointer> forward_to;
  TargetList targets;
  Duration collect_interval = 15s;
  int64_t sample_rate = 19;
  bool python_enabled = true;
  bool perl_enabled = true;
  bool php_enabled = true;
  bool hotspot_enabled = true;
  bool ruby_enabled = true;
  bool v8_enabled = true;
  bool dotnet_enabled = true;
  bool go_enabled = true;
  std::string demangle = "none";
  double off_cpu_threshold = 0;
  bool verbose_mode = false;
  bool lazy_mode = false;
  bool targets_only = true;
  int64_t symb_cache_size = 2048;
  bool reporter_unsymbolized_stubs = false;
  bool pid_label = false;
  std::string comm = "none";
  bool kernel_frames = true;
  DebugInfoArguments debug_info;
  KernelProgramArguments kernel_programs;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::forward_to>("forward_to", "Components that receive the profiles."),
        optional<&T::targets>(
            "targets", "Processes (__process_pid__) or containers (__container_id__) to profile."),
        optional<&T::collect_interval>("collect_interval", "Duration of each profile."),
        optional<&T::sample_rate>("sample_rate", "Samples per second and CPU."),
        optional<&T::python_enabled>("python_enabled",
                                     "Whether to show the functions of Python scripts."),
        optional<&T::perl_enabled>("perl_enabled",
                                   "Whether to show the subroutines of Perl scripts."),
        optional<&T::php_enabled>("php_enabled", "Whether to show the functions of PHP scripts."),
        optional<&T::hotspot_enabled>("hotspot_enabled",
                                      "Whether to show the methods of Java programs."),
        optional<&T::ruby_enabled>("ruby_enabled",
                                   "Whether to show the functions of Ruby scripts."),
        optional<&T::v8_enabled>("v8_enabled", "Whether to show the functions of Node.js."),
        optional<&T::dotnet_enabled>("dotnet_enabled",
                                     "Whether to show the methods of .NET programs."),
        optional<&T::go_enabled>("go_enabled",
                                 "Whether to resolve function names in stripped Go programs."),
        optional<&T::demangle>("demangle",
                               "How to show C++ names: none, simplified, templates or full."),
        optional<&T::off_cpu_threshold>("off_cpu_threshold",
                                        "Share of waits to profile, from 0 to 1; 0 means none."),
        optional<&T::verbose_mode>("verbose_mode", "Whether to log each collection."),
        optional<&T::lazy_mode>("lazy_mode",
                                "Whether to start sampling only when there is a target."),
        optional<&T::targets_only>("targets_only",
                                   "Whether to profile only the processes of targets."),
        optional<&T::symb_cache_size>("symb_cache_size",
                                      "Number of files whose symbols are cached."),
        optional<&T::reporter_unsymbolized_stubs>(
            "reporter_unsymbolized_stubs",
            "Whether to show the address of functions without a name."),
        optional<&T::pid_label>("pid_label", "Whether samples have the label pid."),
        optional<&T::comm>("comm",
                           "Where to add the name of the thread: none, label, stackframe or both."),
        optional<&T::kernel_frames>("kernel_frames", "Whether to include kernel functions."),
        block<&T::debug_info>("debug_info", "Settings for function names."),
        inlined<&T::kernel_programs>());
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::pyroscope::ebpf
