// The arguments of otelcol.receiver.hostmetrics.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/otelcol/shared/receiving/switches.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_hostmetrics {

enum class MatchType : unsigned char { strict, regexp };
constexpr auto enum_names(MatchType) {
  return std::array{EnumName{MatchType::strict, "strict"}, EnumName{MatchType::regexp, "regexp"}};
}

// The list's name is a parameter, since the Collector names it differently in each scraper.
template <const char* list_name>
struct NameList {
  std::vector<std::string> names;
  MatchType match_type = MatchType::strict;
  std::vector<SearchExpression> expressions;  // Compiled from `names` by validate().

  static constexpr auto schema() {
    return fields(optional<&NameList::names>(list_name, "Names, or regular expressions."),
                  optional<&NameList::match_type>("match_type", "Which of the two they are."));
  }
  Result<> validate() {
    expressions.clear();
    for (const std::string& name : names) {
      TRY(auto expression, SearchExpression::create(match_type == MatchType::regexp
                                                        ? name
                                                        : "^" + quote_regexp(name) + "$"));
      expressions.push_back(std::move(expression));
    }
    return {};
  }
  bool operator==(const NameList& other) const {
    return names == other.names && match_type == other.match_type;
  }

  bool matches(std::string_view name) const {
    return std::ranges::any_of(expressions, [&](const auto& each) { return each.matches(name); });
  }
};

template <class List>
bool is_chosen(std::string_view name, const List& include, const List& exclude) {
  return (include.names.empty() || include.matches(name)) && !exclude.matches(name);
}

inline constexpr char devices_list[] = "devices";
inline constexpr char interfaces_list[] = "interfaces";
inline constexpr char names_list[] = "names";
inline constexpr char types_list[] = "fs_types";
inline constexpr char mount_points_list[] = "mount_points";

template <const char* list_name>
struct ChoosingArguments {
  Switches switches;
  NameList<list_name> include;
  NameList<list_name> exclude;

  static constexpr auto schema() {
    using T = ChoosingArguments;
    return fields(inlined<&T::switches>(), block<&T::include>("include", "Reports only these."),
                  block<&T::exclude>("exclude", "Leaves these out."));
  }
  bool operator==(const ChoosingArguments&) const = default;

  bool chooses(std::string_view name) const { return is_chosen(name, include, exclude); }
};
using DiskArguments = ChoosingArguments<devices_list>;
using NetworkArguments = ChoosingArguments<interfaces_list>;

struct LoadArguments {
  Switches switches;
  bool cpu_average = false;

  static constexpr auto schema() {
    using T = LoadArguments;
    return fields(
        inlined<&T::switches>(),
        optional<&T::cpu_average>("cpu_average", "Whether to divide by the number of CPUs."));
  }
  bool operator==(const LoadArguments&) const = default;
};

struct FilesystemArguments {
  Switches switches;
  bool include_virtual_filesystems = false;
  NameList<devices_list> include_devices;
  NameList<devices_list> exclude_devices;
  NameList<types_list> include_fs_types;
  NameList<types_list> exclude_fs_types;
  NameList<mount_points_list> include_mount_points;
  NameList<mount_points_list> exclude_mount_points;

  static constexpr auto schema() {
    using T = FilesystemArguments;
    return fields(
        inlined<&T::switches>(),
        optional<&T::include_virtual_filesystems>(
            "include_virtual_filesystems", "Whether to report file systems without a device."),
        block<&T::include_devices>("include_devices", "Reports only these devices."),
        block<&T::exclude_devices>("exclude_devices", "Leaves these devices out."),
        block<&T::include_fs_types>("include_fs_types", "Reports only these types."),
        block<&T::exclude_fs_types>("exclude_fs_types", "Leaves these types out."),
        block<&T::include_mount_points>("include_mount_points", "Reports only these mount points."),
        block<&T::exclude_mount_points>("exclude_mount_points", "Leaves these mount points out."));
  }
  bool operator==(const FilesystemArguments&) const = default;
};

struct ProcessArguments {
  ChoosingArguments<names_list> choice;
  Duration scrape_process_delay = 0s;
  // All arguments that mute errors share this flag, since none has an effect.
  bool is_muted = false;

  static consteval Field mute(std::string_view name) {
    return optional<&ProcessArguments::is_muted>(name, "Whether to keep quiet about such errors.")
        .ignored("What can't be read of a process is always left out without an error.");
  }
  static constexpr auto schema() {
    using T = ProcessArguments;
    return fields(inlined<&T::choice>(),
                  optional<&T::scrape_process_delay>("scrape_process_delay",
                                                     "Age from which a process is reported."),
                  mute("mute_process_all_errors"), mute("mute_process_name_error"),
                  mute("mute_process_exe_error"), mute("mute_process_io_error"),
                  mute("mute_process_user_error"), mute("mute_process_cgroup_error"));
  }
  bool operator==(const ProcessArguments&) const = default;
};

struct Scrapers {
  std::optional<Switches> cpu;
  std::optional<DiskArguments> disk;
  std::optional<FilesystemArguments> filesystem;
  std::optional<LoadArguments> load;
  std::optional<Switches> memory;
  std::optional<NetworkArguments> network;
  std::optional<Switches> nfs;
  std::optional<Switches> paging;
  std::optional<ProcessArguments> process;
  std::optional<Switches> processes;
  std::optional<Switches> system;

  static constexpr auto schema() {
    using T = Scrapers;
    return fields(
        block<&T::cpu>("cpu", "Reports the time that CPUs spend in each state."),
        block<&T::disk>("disk", "Reports reads and writes of block devices."),
        block<&T::filesystem>("filesystem", "Reports how full file systems are."),
        block<&T::load>("load", "Reports the load averages."),
        block<&T::memory>("memory", "Reports the use of memory."),
        block<&T::network>("network", "Reports the traffic of interfaces, and TCP connections."),
        block<&T::nfs>("nfs", "Reports the work of the kernel's NFS client and server."),
        block<&T::paging>("paging", "Reports swap space and page faults."),
        block<&T::process>("process", "Reports each process as a resource."),
        block<&T::processes>("processes", "Reports the number of processes."),
        block<&T::system>("system", "Reports the uptime."));
  }
  Result<> validate() const;
  bool operator==(const Scrapers&) const = default;
};

struct Arguments {
  std::string root_path = "/";
  ScrapeSchedule timing;
  Duration metadata_collection_interval = 5min;
  Scrapers scrapers;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::root_path>("root_path", "Where the host's file system is mounted."),
        inlined<&T::timing>(),
        optional<&T::metadata_collection_interval>(
            "metadata_collection_interval", "How often to send the entity event; 0 means once."),
        required_block<&T::scrapers>("scrapers", "What to measure."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const { return timing.validate(); }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
};

}  // namespace alloy::otelcol::receiver_hostmetrics
