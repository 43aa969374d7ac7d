#include "components/prometheus/remote_write/aws_authorizer.h"

#include "components/shared/aws/request_signer.h"

namespace alloy::prometheus::remote_write {

namespace {

// The headers that Grafana Alloy signs. Others may change on the way.
constexpr std::string_view signed_fields[] = {"Content-Encoding", "Content-Type",
                                              "X-Prometheus-Remote-Write-Version", "Retry-Attempt"};

// Without a region, the request is signed for that of the signer.
Task<Result<>> sign_request(std::shared_ptr<aws::RequestSigner> signer, std::string service,
                            std::string region, net::Request* request, StopToken stop) {
  CO_TRY(const net::Headers proof, co_await signer->sign({.method = request->method,
                                                          .url = request->url,
                                                          .headers = request->headers,
                                                          .body = request->body,
                                                          .covered = signed_fields,
                                                          .service = service,
                                                          .region = region},
                                                         std::move(stop)));
  for (const net::Header& field : proof) request->headers.set(field.name, field.value);
  co_return Result<>();
}

}  // namespace

Result<outgoing::RequestPreparation> make_aws_authorizer(const SigV4Arguments& a,
                                                         Executor& executor, Clock& clock) {
  std::string region = a.sts_region.empty() ? a.region : a.sts_region;
  if (region.empty()) region = aws::configured_region(a.profile);
  if (region.empty() && !aws::has_machine_metadata()) {
    return fail("region not configured in sigv4 or in default credentials chain");
  }
  TRY(auto signer,
      aws::RequestSigner::create({.access_key = a.access_key,
                                  .secret_key = a.secret_key.value,
                                  .profile = a.profile,
                                  .role_arn = a.role_arn,
                                  .external_id = a.external_id,
                                  .region = std::move(region),
                                  .use_fips_endpoint = a.use_fips_sts_endpoint,
                                  .session_name = a.session_name,
                                  .web_identity_token_file = a.web_identity_token_file},
                                 executor, clock));
  return std::bind_front(sign_request, std::move(signer),
                         a.service_name.empty() ? "aps" : a.service_name, a.region);
}

}  // namespace alloy::prometheus::remote_write
