#include "app/plan/program_client.h"

#include <random>

#include "app/plan/owner_proof.h"

namespace alloy::app::plan {
namespace {

Task<> fetch_into(net::HttpClient* client, net::Request request, Result<net::Response>* answer) {
  *answer = co_await client->fetch(std::move(request), StopToken{});
}

Result<JsonDocument> fetch_object(Executor& executor, net::HttpClient& client, net::Request request,
                                  const OwnerProof* proof = nullptr) {
  Result<net::Response> fetched = fail("");
  executor.run(fetch_into(&client, std::move(request), &fetched));
  TRY(net::Response answer, std::move(fetched));
  if (auto left = proof != nullptr ? proof->answer() : fail(""))
    answer = {.status = 200, .body = *std::move(left)};
  auto document = JsonDocument::parse(answer.body);
  const bool is_object = document && document->root().is_object();
  if (is_object && document->root()["error"].is_text())
    return fail(std::string(document->root()["error"].text()));
  if (answer.status != 200 || !is_object)
    return fail(fmt::format("the program has sent no result: {}", answer.status_line));
  return document;
}

}  // namespace

FlagSet ProgramClient::flags() {
  return {{"endpoint", &endpoint, "Address of the program's HTTP server"},
          {"username", &login.username, "User name, if the server asks for one"},
          {"password-file", &login.password_file, "File of that user's password"},
          {"tls.ca-file", &tls.ca_file, "File of the server's certificate authority"},
          {"tls.cert-file", &tls.cert_file, "File of a client certificate"},
          {"tls.key-file", &tls.key_file, "File of that certificate's private key"}};
}

Result<JsonDocument> ProgramClient::post(std::string_view path, pages::JsonWriter request) const {
  if (login.username.empty() != login.password_file.empty())
    return fail("--username and --password-file need each other", ErrorKind::invalid);
  // Without a nonce, somebody who guesses the request could use its proof file.
  std::random_device random;
  request.key("nonce").text(
      fmt::format("{:x}{:x}{:x}{:x}", random(), random(), random(), random()));
  request.key(answer_in_folder_key).flag(true);
  const std::string body = request.close('}').take();
  // The request may contain secrets, so it goes to this address only.
  net::HttpClientOptions options{.tls = tls, .follow_redirects = false};
  if (!login.username.empty()) options.basic_auth = login;
  TRY(const auto executor, Executor::create(1, 1));
  TRY(const auto client, net::HttpClient::create(executor->any(), std::move(options)));
  const std::string url = endpoint.substr(0, endpoint.find_last_not_of('/') + 1);
  std::optional<OwnerProof> proof;
  if (!omits_proof) {
    // A failure is tolerated, because earlier releases don't have this route.
    const auto place = fetch_object(*executor, *client, {.url = url + std::string(proof_path)});
    const std::string_view folder = place ? place->root()["folder"].text() : "";
    // A zero byte would truncate the path of the proof file, letting the server name any file.
    if (folder.starts_with('/') && !folder.contains('\0')) proof.emplace(folder, body);
  }
  // Preparing a reload may wait for servers as long as a real reload, hence the long timeout.
  const Duration timeout = proof ? std::chrono::minutes(15) : net::Request().timeout;
  return fetch_object(*executor, *client,
                      {.method = "POST",
                       .url = url + std::string(path),
                       .headers = {{"Content-Type", "application/json"}},
                       .body = body,
                       .timeout = timeout},
                      proof ? &*proof : nullptr);
}

}  // namespace alloy::app::plan
