// The AWS APIs that return metrics and their resources, for one region and one role.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "base/executor.h"
#include "components/prometheus/exporter/cloudwatch/cbor.h"
#include "components/prometheus/exporter/cloudwatch/services.h"
#include "components/shared/aws/credentials.h"
#include "net/http/client/http_client.h"

namespace alloy::prometheus::exporter_cloudwatch {

struct Role {
  std::string role_arn;
  std::string external_id;

  static constexpr auto schema() {
    return fields(
        required<&Role::role_arn>("role_arn", "ARN of the role to assume."),
        optional<&Role::external_id>("external_id", "External id for assuming the role."));
  }
  bool operator<(const Role& other) const {
    return std::tie(role_arn, external_id) < std::tie(other.role_arn, other.external_id);
  }
};

// Counts the requests to each API, which cost money.
struct Counts {
  std::atomic<uint64_t> list_metrics = 0;
  std::atomic<uint64_t> get_metric_data = 0;
  std::atomic<uint64_t> metrics_requested = 0;
  std::atomic<uint64_t> get_metric_statistics = 0;
  std::atomic<uint64_t> get_resources = 0;
  std::atomic<uint64_t> auto_scaling = 0;
};

struct Account {
  std::string id;
  std::string alias;
};

struct Metric {
  std::string service;  // The service's CloudWatch namespace.
  std::string name;
  Dimensions dimensions;
};

struct Query {
  Metric metric;
  std::string statistic;
  int64_t period = 300;  // The aggregation period in seconds.
};

struct Point {
  double value = 0;
  int64_t seconds = 0;  // Unix seconds.
};

// Builds the requests for one metric's values. AWS needs separate requests for percentiles.
std::vector<CborWriter> statistics_queries(const Query& api_query,
                                           const std::vector<std::string>& statistics,
                                           int64_t start, int64_t end);

// All calls must be made on one strand.
class Api {
 public:
  Api(std::string region, Role role, bool uses_fips, Executor& executor, Counts& counts)
      : region_(std::move(region)),
        role_(std::move(role)),
        uses_fips_(uses_fips),
        executor_(executor),
        counts_(counts) {}

  const std::string& region() const { return region_; }

  Task<Result<Account>> account(StopToken stop);
  // Resources of a service with all these tags, whose values are regular expressions.
  Task<Result<std::vector<Resource>>> find_resources(const Service* service,
                                                     std::map<std::string, std::string> tags,
                                                     StopToken stop);
  Task<Result<std::vector<Metric>>> list_metrics(std::string service, std::string name,
                                                 bool recently_active_only, StopToken stop);
  // Returns the newest value for each query, if there is one. It takes at most 500 queries.
  Task<Result<std::vector<std::optional<Point>>>> get_data(std::vector<Query> queries,
                                                           int64_t start, int64_t end,
                                                           StopToken stop);
  // The newest values of one metric, by statistic.
  Task<Result<std::map<std::string, Point>>> get_statistics(Query api_query,
                                                            std::vector<std::string> statistics,
                                                            int64_t start, int64_t end,
                                                            StopToken stop);

 private:
  Task<Result<std::string>> post(std::string service, std::string path, net::Headers headers,
                                 std::string body, StopToken stop);
  Task<Result<CborValue>> ask_cloudwatch(std::string operation, CborWriter api_query,
                                         StopToken stop);
  Task<Result<std::string>> query(std::string service, std::string form, StopToken stop);
  Task<Result<std::vector<Resource>>> find_scaling_groups(StopToken stop);

  const std::string region_;
  const Role role_;
  const bool uses_fips_;
  Executor& executor_;
  Counts& counts_;
  std::unique_ptr<aws::CredentialSource> credentials_;
  std::shared_ptr<net::HttpClient> client_;
  std::optional<Account> account_;
};

}  // namespace alloy::prometheus::exporter_cloudwatch
