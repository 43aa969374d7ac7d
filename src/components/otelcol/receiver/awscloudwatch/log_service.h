// Asks CloudWatch Logs (docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/receiver/awscloudwatch/arguments.h"
#include "components/shared/aws/signed_client.h"

namespace alloy::otelcol::receiver_awscloudwatch {

// Some streams of a group, or all of them.
struct Selection {
  std::string group;  // The name, or the ARN for a group of another account.
  std::vector<std::string> names;
  std::string prefix;

  // Returns a key that is unique to the selection, such as "/aws/eks/a|kube-".
  std::string key() const;
};
std::vector<Selection> selections_of(const std::string& group, const StreamArguments& streams);

struct LogEvent {
  std::string id;
  std::string stream;
  std::string message;
  int64_t milliseconds = 0;  // The event's Unix time.
};

class LogService {
 public:
  static Result<std::shared_ptr<LogService>> create(const Arguments& arguments,
                                                    const Options& component);

  struct Page {
    std::vector<LogEvent> events;
    std::string next;  // The token of the next page, or empty.
  };
  struct Window {
    int64_t start = 0;  // Start and end are in milliseconds.
    int64_t end = 0;
  };
  // Fetches a page of log events. `selection` must outlive the call.
  Task<Result<Page>> events(const Selection* selection, Window window, std::string token,
                            StopToken stop);
  // Returns the groups as a Selection names them. `account` is our own, or empty if it is unknown.
  Task<Result<std::vector<std::string>>> groups(DiscoveryArguments wanted, std::string account,
                                                StopToken stop);
  // Empty if AWS doesn't say.
  Task<std::string> account(StopToken stop);

 private:
  LogService(std::unique_ptr<aws::SignedClient> client, std::unique_ptr<aws::SignedClient> tokens,
             int64_t events_max)
      : client_(std::move(client)), tokens_(std::move(tokens)), events_max_(events_max) {}
  Task<Result<std::string>> call(std::string action, std::string body, StopToken stop);

  const std::unique_ptr<aws::SignedClient> client_;
  const std::unique_ptr<aws::SignedClient> tokens_;  // Looks up the AWS account id.
  const int64_t events_max_;
};

Result<LogService::Page> parse_events(std::string_view json);

}  // namespace alloy::otelcol::receiver_awscloudwatch
