// The arguments of otelcol.receiver.awscloudwatch.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_awscloudwatch {

struct StreamArguments {
  std::vector<std::string> prefixes;
  std::vector<std::string> names;

  static constexpr auto schema() {
    using T = StreamArguments;
    return fields(optional<&T::prefixes>("prefixes", "Prefixes of the streams' names."),
                  optional<&T::names>("names", "Names of streams."));
  }
  bool operator==(const StreamArguments&) const = default;
};

struct DiscoveryArguments {
  std::string prefix;
  int64_t limit = 50;
  StreamArguments streams;
  std::string pattern = {};
  bool include_linked_accounts = false;
  std::vector<std::string> account_identifiers = {};

  static constexpr auto schema() {
    using T = DiscoveryArguments;
    return fields(optional<&T::prefix>("prefix", "Prefix of the groups' names."),
                  optional<&T::pattern>("pattern", "Text that the groups' names contain.").ours(),
                  optional<&T::include_linked_accounts>(
                      "include_linked_accounts",
                      "Whether a monitoring account also reads its source accounts.")
                      .ours(),
                  optional<&T::account_identifiers>(
                      "account_identifiers", "Ids of the accounts to read then; all by default.")
                      .ours(),
                  optional<&T::limit>("limit", "Maximum number of groups."),
                  block<&T::streams>("streams", "Streams of each group to read; all by default."));
  }
  bool operator==(const DiscoveryArguments&) const = default;
};

struct NamedArguments {
  std::string group_name;
  StreamArguments streams;

  static constexpr auto schema() {
    using T = NamedArguments;
    return fields(required<&T::group_name>("group_name", "Name of the group."),
                  inlined<&T::streams>());
  }
  bool operator==(const NamedArguments&) const = default;
};

struct GroupArguments {
  std::optional<DiscoveryArguments> autodiscover;
  std::vector<NamedArguments> named;

  static constexpr auto schema() {
    using T = GroupArguments;
    return fields(
        block<&T::autodiscover>("autodiscover", "Reads all groups, or those with a prefix."),
        blocks<&T::named>("named", "Reads a group by its name."));
  }
  bool operator==(const GroupArguments&) const = default;
};

struct LogArguments {
  Duration poll_interval = 1min;
  int64_t max_events_per_request = 1000;
  GroupArguments groups;
  std::string start_from;
  Duration initial_lookback = 0s;

  static constexpr auto schema() {
    using T = LogArguments;
    return fields(optional<&T::poll_interval>("poll_interval", "How often to query CloudWatch."),
                  optional<&T::max_events_per_request>("max_events_per_request",
                                                       "Maximum number of events per response."),
                  block<&T::groups>("groups", "Groups to read; all by default."),
                  optional<&T::start_from>("start_from",
                                           "Start time for new groups, as RFC 3339; by default, "
                                           "they are read from their beginning."),
                  optional<&T::initial_lookback>(
                      "initial_lookback", "The same, as a duration before the current time."));
  }
  bool operator==(const LogArguments&) const = default;
};

struct Arguments {
  std::string region;
  std::string profile;
  std::string imds_endpoint;
  LogArguments logs;
  StorageHandlerPointer storage;
  DebugMetricsArguments debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::region>("region", "AWS region."),
        optional<&T::profile>("profile", "Profile in AWS's configuration files."),
        optional<&T::imds_endpoint>("imds_endpoint",
                                    "URL to use instead of the machine's metadata service."),
        block<&T::logs>("logs", "Which logs to read."),
        optional<&T::storage>("storage",
                              "Where to save the position: the handler of an otelcol.storage "
                              "component. By default, in the component's data folder."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the logs."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_awscloudwatch
