// The arguments of pyroscope.scrape.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "components/shared/clustering_arguments.h"
#include "components/shared/http_client_arguments.h"
#include "schema/fields.h"
#include "signals/profiles_receiver.h"
#include "signals/targets.h"

namespace alloy::pyroscope::scrape {

// A kind of profile that Go programs offer, with the defaults that apply without its block.
struct ProfileKind {
  std::string_view name;
  std::string_view path;
  bool is_enabled;
  bool takes_time;  // The target records this profile while the request is open.
};
inline constexpr ProfileKind memory_kind = {"memory", "/debug/pprof/allocs", true, false};
inline constexpr ProfileKind block_kind = {"block", "/debug/pprof/block", true, false};
inline constexpr ProfileKind goroutine_kind = {"goroutine", "/debug/pprof/goroutine", true, false};
inline constexpr ProfileKind mutex_kind = {"mutex", "/debug/pprof/mutex", true, false};
inline constexpr ProfileKind process_cpu_kind = {"process_cpu", "/debug/pprof/profile", true, true};
inline constexpr ProfileKind fgprof_kind = {"fgprof", "/debug/fgprof", false, true};
inline constexpr ProfileKind delta_memory_kind = {"godeltaprof_memory", "/debug/pprof/delta_heap",
                                                  false, false};
inline constexpr ProfileKind delta_mutex_kind = {"godeltaprof_mutex", "/debug/pprof/delta_mutex",
                                                 false, false};
inline constexpr ProfileKind delta_block_kind = {"godeltaprof_block", "/debug/pprof/delta_block",
                                                 false, false};

template <const ProfileKind& kind>
struct ProfileArguments {
  bool enabled = kind.is_enabled;
  std::string path = std::string(kind.path);
  bool delta = kind.takes_time;

  static constexpr auto schema() {
    using T = ProfileArguments;
    return fields(optional<&T::enabled>("enabled", "Whether to scrape the profile."),
                  optional<&T::path>("path", "Path of the profile on the target."),
                  optional<&T::delta>(
                      "delta", "Whether the target measures for `delta_profiling_duration`."));
  }
};

struct CustomProfileArguments {
  std::string name;
  bool enabled = false;
  std::string path;
  bool delta = false;

  static constexpr auto schema() {
    using T = CustomProfileArguments;
    return fields(label<&T::name>("Name of the profile."),
                  required<&T::enabled>("enabled", "Whether to scrape the profile."),
                  required<&T::path>("path", "Path of the profile on the target."),
                  optional<&T::delta>(
                      "delta", "Whether the target measures for `delta_profiling_duration`."));
  }
};

// A profile to request from every target.
struct WantedProfile {
  std::string name;
  std::string path;
  bool takes_time = false;
};

struct ProfilingArguments {
  ProfileArguments<memory_kind> memory;
  ProfileArguments<block_kind> block;
  ProfileArguments<goroutine_kind> goroutine;
  ProfileArguments<mutex_kind> mutex;
  ProfileArguments<process_cpu_kind> process_cpu;
  ProfileArguments<fgprof_kind> fgprof;
  ProfileArguments<delta_memory_kind> delta_memory;
  ProfileArguments<delta_mutex_kind> delta_mutex;
  ProfileArguments<delta_block_kind> delta_block;
  std::vector<CustomProfileArguments> custom;
  std::string path_prefix;

  static constexpr auto schema() {
    using T = ProfilingArguments;
    return fields(
        alloy::block<&T::memory>("profile.memory",
                                 "Memory allocations, as the difference from the previous scrape."),
        alloy::block<&T::block>("profile.block",
                                "Blocking, as the difference from the previous scrape."),
        alloy::block<&T::goroutine>("profile.goroutine", "Current stacks of all goroutines."),
        alloy::block<&T::mutex>("profile.mutex",
                                "Lock contention, as the difference from the previous scrape."),
        alloy::block<&T::process_cpu>("profile.process_cpu", "CPU time."),
        alloy::block<&T::fgprof>("profile.fgprof", "Wall-clock time, from the package fgprof."),
        alloy::block<&T::delta_memory>("profile.godeltaprof_memory",
                                       "Memory allocations, from the package godeltaprof."),
        alloy::block<&T::delta_mutex>("profile.godeltaprof_mutex",
                                      "Lock contention, from the package godeltaprof."),
        alloy::block<&T::delta_block>("profile.godeltaprof_block",
                                      "Blocking, from the package godeltaprof."),
        blocks<&T::custom>("profile.custom", "Settings of another profile."),
        optional<&T::path_prefix>("path_prefix", "Prefix of all paths."));
  }
  std::vector<WantedProfile> wanted() const;
};

struct Arguments {
  static constexpr Duration delta_duration_default = 14s;

  TargetList targets;
  std::vector<ProfilesReceiverPointer> forward_to;
  std::string job_name;
  std::map<std::string, std::vector<std::string>> params;
  Duration scrape_interval = 15s;
  Duration scrape_timeout = 10s;
  std::string scheme = "http";
  Duration delta_profiling_duration = delta_duration_default;
  HttpClientArguments http;
  ProfilingArguments profiling;
  ClusteringArguments clustering;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets", "The targets to scrape."),
        required<&T::forward_to>("forward_to", "Components that receive the profiles."),
        optional<&T::job_name>("job_name", "Value of the label `job` for targets that have none."),
        optional<&T::params>("params", "Query parameters of the requests."),
        optional<&T::scrape_interval>("scrape_interval", "How often to scrape the targets."),
        optional<&T::scrape_timeout>("scrape_timeout",
                                     "Timeout for a scrape, in addition to the time of measuring."),
        optional<&T::scheme>("scheme", "Scheme of the requests: http or https."),
        optional<&T::delta_profiling_duration>("delta_profiling_duration",
                                               "How long targets measure profiles with `delta`. "
                                               "If this is `14s`, they measure until one second "
                                               "before the next scrape."),
        inlined<&T::http>(), block<&T::profiling>("profiling_config", "Profiles to scrape."),
        block<&T::clustering>("clustering", "How the nodes of a cluster share the targets."));
  }
  Result<> validate();
  // Returns how long a target profiles: `delta_profiling_duration`, or nearly the whole interval.
  Duration measuring_duration() const;
};

}  // namespace alloy::pyroscope::scrape
