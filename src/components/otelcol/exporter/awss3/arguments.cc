#include "components/otelcol/exporter/awss3/arguments.h"

#include <algorithm>
#include <array>

namespace alloy::otelcol::exporter_awss3 {
namespace {

// From the API reference of S3 (docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html).
constexpr std::array<std::string_view, 13> storage_classes = {
    "STANDARD",        "REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING",
    "GLACIER",         "DEEP_ARCHIVE",       "OUTPOSTS",    "GLACIER_IR", "SNOW",
    "EXPRESS_ONEZONE", "FSX_OPENZFS",        "FSX_ONTAP"};
constexpr std::array<std::string_view, 8> canned_acls = {"",
                                                         "private",
                                                         "public-read",
                                                         "public-read-write",
                                                         "authenticated-read",
                                                         "aws-exec-read",
                                                         "bucket-owner-read",
                                                         "bucket-owner-full-control"};
constexpr std::array<std::string_view, 4> compressions = {"", "none", "gzip", "zstd"};
constexpr std::array<std::string_view, 3> retry_modes = {"nop", "standard", "adaptive"};
constexpr std::array<std::string_view, 2> unique_keys = {"", "uuidv7"};

}  // namespace

Result<> Arguments::validate() const {
  const UploaderArguments& uploader = s3_uploader;
  std::string problems;
  const auto check = [&](bool is_right, const char* problem) {
    if (!is_right) problems += (problems.empty() ? "" : "; ") + std::string(problem);
  };
  const auto is_in = [](const auto& known, const std::string& name) {
    return std::ranges::find(known, name) != known.end();
  };
  check(!uploader.region.empty(), "region is required");
  check(!uploader.s3_bucket.empty() || !uploader.endpoint.empty(),
        "bucket or endpoint is required");
  check(is_in(storage_classes, uploader.storage_class), "invalid StorageClass");
  check(is_in(canned_acls, uploader.acl), "invalid ACL");
  check(is_in(compressions, uploader.compression.text), "unknown compression type");
  check(is_in(retry_modes, uploader.retry_mode),
        "invalid retry mode, must be either 'standard', 'adaptive' or 'nop'");
  check(is_in(unique_keys, uploader.unique_key_func_name), "invalid UniqueKeyFuncName");
  if (problems.empty()) return {};
  return fail(std::move(problems), ErrorKind::invalid);
}

}  // namespace alloy::otelcol::exporter_awss3
