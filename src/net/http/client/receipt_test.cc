// A delivery only reads the beginning of its answer.
#include "net/gzip/gzip.h"
#include "net/http/client/http_client.h"
#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace test;

TEST_CASE("a long receipt is cut on every transport, and its status counts") {
  std::string page(4 << 20, 'x');
  HttpClientOptions options;
  bool is_packed = false;
  bool is_in_memory = false;
  SUBCASE("HTTP/1") {}
  SUBCASE("HTTP/2") { options.http2_prior_knowledge = true; }
  SUBCASE("compressed") { is_packed = true; }
  SUBCASE("within the program") { is_in_memory = true; }
  if (is_packed) page = gzip(page);
  const Handler handler = [&](ServerRequest) -> Task<ServerResponse> {
    ServerResponse response = text_response(202, "");
    response.body = page;
    if (is_packed) response.headers.add("Content-Encoding", "gzip");
    co_return response;
  };
  Executor executor(2);
  const RunningServer server(executor, handler);
  options.in_memory["own:1"] = handler;
  const auto client = HttpClient::create(executor.any(), std::move(options)).value();
  Request request{.url = is_in_memory ? "http://own:1/" : server.url("/")};
  request.expect_receipt();
  const auto response = wait_for(executor, client->fetch(std::move(request), StopToken{}));
  REQUIRE(response);
  CHECK(response->status == 202);
  CHECK(response->body.size() <= 1 << 20);
  CHECK(response->body.starts_with("xxx"));
}

}  // namespace
}  // namespace alloy::net
