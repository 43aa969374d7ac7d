// Appends lines to the failure log.
#include "components/prometheus/scrape/failure_log.h"

#include <ctime>
#include <fcntl.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/system/open_output.h"
#include "base/text.h"
#include "base/time/time_text.h"

namespace alloy::prometheus::scrape {

Result<std::shared_ptr<FailureLog>> FailureLog::open(const std::string& path) {
  const int file = open_log_output(path, 0640);
  if (file < 0) {
    return std::unexpected(Error::from_errno(
        "error applying scrape configs: can't create json log file: open " + path));
  }
  return std::shared_ptr<FailureLog>(new FailureLog(file));
}

FailureLog::~FailureLog() { ::close(file_); }

void FailureLog::write(WallTime time, std::string_view job, std::string_view url,
                       std::string_view error) {
  std::string line = fmt::format(R"({{"time":"{}","level":"ERROR","msg":)", format_rfc3339(time));
  append_json_string(line, hide_url_secrets(std::string(error)));
  line += R"(,"job_name":)";
  append_json_string(line, job);
  line += R"(,"target":)";
  append_json_string(line, hide_url_credentials(std::string(url)));
  line += "}\n";
  (void)output_.write_or_skip(line);
}

}  // namespace alloy::prometheus::scrape
