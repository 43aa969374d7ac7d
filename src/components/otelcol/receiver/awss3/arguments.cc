#include "components/otelcol/receiver/awss3/arguments.h"

#include <fmt/format.h>

#include "base/time/time_layout.h"

namespace alloy::otelcol::receiver_awss3 {

std::optional<WallTime> parse_limit(const std::string& text) {
  for (const char* layout : {"2006-01-02T15:04:05Z07:00", "2006-01-02 15:04", "2006-01-02"}) {
    if (const auto time = TimeLayout(layout).parse(text)) {
      return WallTime(std::chrono::seconds(time->seconds));
    }
  }
  return std::nullopt;
}

Result<> Arguments::validate() const {
  std::string problems;
  const auto complain = [&](std::string problem) {
    problems += (problems.empty() ? "" : "; ") + std::move(problem);
  };
  if (s3downloader.s3_bucket.empty()) complain("bucket is required");
  if (start_time.empty() && end_time.empty() && !sqs) {
    complain("either starttime/endtime or sqs configuration must be provided");
  }
  if (!start_time.empty() && end_time.empty()) {
    complain("when starttime is specified, endtime is required");
  }
  if (start_time.empty() && !end_time.empty()) {
    complain("when endtime is specified, starttime is required");
  }
  if (!start_time.empty() && sqs) {
    complain("starttime/endtime and sqs configuration cannot be used together");
  }
  const auto check_time = [&](std::string_view name, const std::string& time) {
    if (time.empty() || parse_limit(time)) return;
    complain(
        fmt::format("unable to parse {} ({}), accepted formats: 2006-01-02T15:04:05Z07:00, "
                    "2006-01-02 15:04, 2006-01-02",
                    name, time));
  };
  check_time("starttime", start_time);
  check_time("endtime", end_time);
  if (sqs) {
    if (sqs->queue_url.empty()) complain("sqs.queue_url is required");
    if (sqs->region.empty()) complain("sqs.region is required");
    if (const int64_t wait = sqs->wait_time_seconds.value_or(0); wait < 0 || wait > 20) {
      complain("sqs.wait_time_seconds must be between 0 and 20");
    }
    if (const int64_t count = sqs->max_number_of_messages.value_or(1); count < 1 || count > 10) {
      complain("sqs.max_number_of_messages must be between 1 and 10");
    }
  }
  if (!problems.empty()) return fail(problems, ErrorKind::invalid);
  return {};
}

}  // namespace alloy::otelcol::receiver_awss3
