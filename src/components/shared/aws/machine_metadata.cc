// The second version of the metadata service requires a token from the service itself
// (docs.aws.amazon.com/AWSEC2/latest/UserGuide/configuring-instance-metadata-service.html). By
// default, the response with the token only travels one hop, so it doesn't reach a container behind
// a bridge. Responses of the first version do.
#include "components/shared/aws/machine_metadata.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/file.h"
#include "base/system/environment.h"

namespace alloy::aws {
namespace {

constexpr std::string_view usual_address = "http://169.254.169.254";
constexpr std::string_view usual_address_v6 = "http://[fd00:ec2::254]";
constexpr Duration token_timeout = 1s;
constexpr Duration metadata_timeout = 5s;
constexpr int64_t token_seconds = 300;

// Files with the manufacturer of the machine. Older machines can only be recognised by their id.
constexpr const char* vendor_files[] = {"/sys/devices/virtual/dmi/id/sys_vendor",
                                        "/sys/devices/virtual/dmi/id/board_vendor",
                                        "/sys/hypervisor/uuid"};
bool names_aws(std::string_view text) { return text.contains("Amazon") || text.starts_with("ec2"); }

constexpr const char* address_variable = "AWS_EC2_METADATA_SERVICE_ENDPOINT";

// Tells whether the service doesn't support tokens or refuses to issue them.
bool knows_no_tokens(int status) { return status == 403 || status == 404 || status == 405; }

}  // namespace

bool has_machine_metadata() {
  if (!environment(address_variable).empty()) return true;
  return std::ranges::any_of(vendor_files, [](const char* path) {
    const auto text = read_file(path);
    return text && names_aws(*text);
  });
}

Task<bool> MachineMetadata::is_there() {
  if (!endpoint_.empty() || !cloud_context_->variable(address_variable).empty()) co_return true;
  for (const char* path : vendor_files) {
    const auto text = co_await cloud_context_->read(path);
    if (text && names_aws(*text)) co_return true;
  }
  co_return false;
}

std::string MachineMetadata::address() const {
  std::string address = endpoint_.empty() ? cloud_context_->variable(address_variable) : endpoint_;
  while (address.ends_with('/')) address.pop_back();
  if (!address.empty()) return address;
  const std::string mode = cloud_context_->variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE");
  return std::string(mode == "IPv6" || mode == "ipv6" ? usual_address_v6 : usual_address);
}

Task<Result<>> MachineMetadata::renew_token(StopToken stop) {
  clouds::CloudRequest request{.method = "PUT",
                               .url = address() + "/latest/api/token",
                               .whom = clouds::Whom::machine,
                               .timeout = token_timeout};
  request.headers.add("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", std::to_string(token_seconds));
  const auto answer = co_await cloud_context_->ask_once(std::move(request), stop);
  if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
  if (answer && answer->status == 200) {
    int64_t seconds = token_seconds;
    const auto text = answer->headers.get("X-Aws-Ec2-Metadata-Token-Ttl-Seconds");
    std::from_chars(text.data(), text.data() + text.size(), seconds);
    token_ = answer->body;
    token_expires_ = cloud_context_->clock().steady() + std::chrono::seconds(seconds * 9 / 10);
    co_return Result<>();
  }
  token_.clear();
  const std::string problem = answer ? answer->status_line : answer.error().message();
  if ((answer && answer->status == 400) ||
      cloud_context_->variable("AWS_EC2_METADATA_V1_DISABLED") == "true")
    co_return fail("asking the machine for a token: " + problem);
  goes_without_token_ = !answer || knows_no_tokens(answer->status);
  co_return Result<>();
}

Task<Result<std::string>> MachineMetadata::get(std::string path, StopToken stop) {
  if (cloud_context_->variable("AWS_EC2_METADATA_DISABLED") == "true")
    co_return fail("the machine is not asked, as AWS_EC2_METADATA_DISABLED says");
  for (int attempt = 1;; ++attempt) {
    if (!goes_without_token_ && cloud_context_->clock().steady() >= token_expires_) {
      CO_TRY(co_await renew_token(stop));
    }
    clouds::CloudRequest request{
        .url = address() + path, .whom = clouds::Whom::machine, .timeout = metadata_timeout};
    if (!token_.empty()) request.headers.add("X-Aws-Ec2-Metadata-Token", token_);
    CO_TRY(auto answer, co_await cloud_context_->ask(std::move(request), stop, retry_policy_));
    if (answer.is_success()) co_return std::move(answer.body);
    if (answer.status != 401 || attempt > 1)
      co_return fail(fmt::format("asking the machine for {}: {}", path, answer.status_line));
    // After status 401, the request is retried once with a new token.
    goes_without_token_ = false;
    token_expires_ = {};
  }
}

}  // namespace alloy::aws
