// TLS between our client and our server, with certificates made by the openssl program.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>
#include <unistd.h>

#include <fmt/format.h>

#include "net/testing/http_test_support.h"
#include "net/testing/test_pair.h"
#include "net/tls/certificate_names.h"
#include "net/tls/fresh_tls.h"

namespace alloy::net {
namespace {

using namespace test;

// A directory with an authority (ca.pem) and certificates it has signed.
class Certificates {
 public:
  Certificates() {
    std::string name = "/tmp/alloy-tls-XXXXXX";
    REQUIRE(mkdtemp(name.data()) != nullptr);
    directory_ = name;
    run("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=ca "
        "-keyout ca.key -out ca.pem");
    make("server", "DNS:localhost,DNS:other.example,IP:127.0.0.1");
    make("client", "DNS:client");
  }
  ~Certificates() { std::filesystem::remove_all(directory_); }

  // NAME.pem and NAME.key, for NAME as the subject.
  void make(const std::string& name, const std::string& alternatives,
            const std::string& subject = "") {
    std::ofstream(path("extensions")) << "subjectAltName=" << alternatives << "\n";
    run(
        fmt::format("req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={} -keyout "
                    "{}.key -out request",
                    subject.empty() ? name : subject, name));
    run(
        fmt::format("x509 -req -in request -CA ca.pem -CAkey ca.key -CAcreateserial -days 1 "
                    "-extfile extensions -out {}.pem",
                    name));
  }
  std::string path(std::string_view file) const { return fmt::format("{}/{}", directory_, file); }

  TlsServerOptions server() const {
    TlsServerOptions options;
    options.cert_file = path("server.pem");
    options.key_file = path("server.key");
    return options;
  }
  HttpClientOptions client() const {
    HttpClientOptions options;
    options.tls.ca_file = path("ca.pem");
    return options;
  }

  void run(const std::string& arguments) {
    const std::string command =
        fmt::format("cd {} && openssl {} > log 2>&1", directory_, arguments);
    REQUIRE_MESSAGE(std::system(command.c_str()) == 0, command);
  }

 private:
  std::string directory_;
};

Task<ServerResponse> echo(ServerRequest request) {
  co_return ServerResponse{.body = fmt::format("{} {} {} {}", request.http_major, request.scheme,
                                               request.host, request.client_common_name)};
}

Logger counting_into(std::atomic<int>& warnings) {
  const auto sink = std::make_shared<LogSink>([&warnings](std::string_view) { ++warnings; });
  sink->configure(LogLevel::warn, LogFormat::logfmt);
  return Logger(sink);
}

HttpServerOptions with(TlsServerOptions tls) {
  HttpServerOptions options;
  options.tls = std::move(tls);
  return options;
}

std::string https(RunningServer& server, std::string_view host = "127.0.0.1") {
  return fmt::format("https://{}:{}/", host, server->port());
}

std::string outcome(Executor& executor, const HttpClientOptions& options, std::string url) {
  const auto client = HttpClient::create(executor.any(), options).value();
  const auto answer = get(executor, *client, std::move(url));
  return answer ? answer->body : answer.error().message();
}

TEST_CASE("a verified connection speaks HTTP/2 unless that is switched off") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer server(executor, echo, with(certificates.server()));
  const std::string host = fmt::format("127.0.0.1:{}", server->port());
  HttpClientOptions options = certificates.client();
  CHECK(outcome(executor, options, https(server)) == fmt::format("2 https {} ", host));
  options.enable_http2 = false;
  CHECK(outcome(executor, options, https(server)) == fmt::format("1 https {} ", host));
}

TEST_CASE("many HTTP/2 requests share a connection, one after the other and side by side") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer server(
      executor,
      [](ServerRequest request) -> Task<ServerResponse> {
        co_await sleep_for(20ms, request.stop);
        co_return ServerResponse{.body = request.target};
      },
      with(certificates.server()));
  const auto client = HttpClient::create(executor.any(), certificates.client()).value();
  for (int i = 0; i < 5; ++i) REQUIRE(get(executor, *client, https(server)));
  struct One {
    static Task<> fetch(HttpClient* client, std::string url, std::atomic<int>* good) {
      Request request;
      request.url = url;
      const auto answer = co_await client->fetch(std::move(request), StopToken{});
      if (answer && url.ends_with(answer->body)) ++*good;
    }
  };
  std::atomic<int> good = 0;
  TaskGroup group(executor.any());
  for (int i = 0; i < 100; ++i) {
    group.spawn(One::fetch(client.get(), fmt::format("{}{}", https(server), i), &good));
  }
  executor.run(group.join());
  CHECK(good == 100);
  CHECK(server->stats().connections_total == 1);
}

TEST_CASE("a server that can't be verified is refused with Go's words") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer server(executor, echo, with(certificates.server()));
  const std::string url = https(server);
  HttpClientOptions options;
  CHECK(outcome(executor, options, url) ==
        fmt::format("Get \"{}\": tls: failed to verify certificate: x509: certificate signed by "
                    "unknown authority",
                    url));
  options.tls.insecure_skip_verify = true;
  CHECK(outcome(executor, options, url).starts_with("2 https"));
  options = certificates.client();
  options.tls.server_name = "wrong.example";
  CHECK(outcome(executor, options, url) ==
        fmt::format("Get \"{}\": tls: failed to verify certificate: x509: certificate is not valid "
                    "for wrong.example",
                    url));
  options.tls.server_name = "other.example";
  CHECK(outcome(executor, options, url) == fmt::format("2 https 127.0.0.1:{} ", server->port()));
  options.tls.ca_file = certificates.path("missing.pem");
  CHECK(outcome(executor, options, url) ==
        fmt::format("Get \"{0}\": unable to read CA cert: unable to read file {1}: open {1}: no "
                    "such file or directory",
                    url, options.tls.ca_file));
}

TEST_CASE("a client that checks its certificates at once isn't made without them") {
  Executor executor(1);
  const Certificates certificates;
  HttpClientOptions options = certificates.client();
  options.checks_tls_at_once = true;
  const auto mistake = [&] {
    const auto client = HttpClient::create(executor.any(), options);
    return client ? std::string() : client.error().message();
  };
  CHECK(mistake().empty());
  options.tls.ca_file = "/nonexistent/ca.pem";
  CHECK(mistake() ==
        "unable to read CA cert: unable to read file /nonexistent/ca.pem: open "
        "/nonexistent/ca.pem: no such file or directory");
  options.tls = {.ca_pem = "x"};
  CHECK(mistake() == "unable to use specified CA cert inline");
  options.tls = {.cert_pem = "x", .key_file = certificates.path("ca.pem")};
  CHECK(mistake().starts_with("unable to use specified client cert (inline) & key (file /"));
}

TEST_CASE("client certificates are demanded, verified and named to the handler") {
  Executor executor(2);
  const Certificates certificates;
  TlsServerOptions tls = certificates.server();
  tls.client_ca_file = certificates.path("ca.pem");
  tls.client_auth = ClientAuth::require_and_verify_client_cert;
  RunningServer server(executor, echo, with(tls));
  HttpClientOptions options = certificates.client();
  CHECK(outcome(executor, options, https(server)) ==
        fmt::format("Get \"{}\": remote error: tls: certificate required", https(server)));
  options.tls.cert_file = certificates.path("client.pem");
  options.tls.key_file = certificates.path("client.key");
  CHECK(outcome(executor, options, https(server)) ==
        fmt::format("2 https 127.0.0.1:{} client", server->port()));
}

TEST_CASE("plain HTTP to a TLS port and TLS to a plain port are said to be that") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer secure(executor, echo, with(certificates.server()));
  RawConnection connection(secure->port());
  connection.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(connection.receive() ==
        "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n");
  CHECK(secure.rejected(Rejection::tls_handshake) == 1);
  RunningServer plain(executor, echo);
  CHECK(outcome(executor, certificates.client(), https(plain)) ==
        fmt::format("Get \"{}\": tls: first record does not look like a TLS handshake",
                    https(plain)));
}

TEST_CASE("a redirect from HTTPS to plain HTTP gets no credentials") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer plain(executor, [](ServerRequest request) -> Task<ServerResponse> {
    co_return ServerResponse{.body = fmt::format("got <{}>", request.headers.get("Authorization"))};
  });
  RunningServer server(
      executor,
      [&](ServerRequest) -> Task<ServerResponse> {
        ServerResponse response;
        response.status = 302;
        response.headers.add("Location", plain.url("/"));
        co_return response;
      },
      with(certificates.server()));
  HttpClientOptions options = certificates.client();
  options.authorization = Authorization{.credentials = "t"};
  CHECK(outcome(executor, options, plain.url("/")) == "got <Bearer t>");
  CHECK(outcome(executor, options, https(server)) == "got <>");
}

Task<grpc::Reply> tell_name(grpc::Call call, std::string) {
  co_return grpc::Reply(std::move(call.authority));
}

TEST_CASE("gRPC has one name for a server, in its calls and in its certificate") {
  const Certificates certificates;
  const auto name_in_call = [&](std::string authority, std::string server_name) {
    grpc::ServerOptions server;
    server.tls = certificates.server();
    server.methods["/test/Name"] = grpc::unary(tell_name);
    grpc::ClientOptions client{.tls = certificates.client().tls, .authority = std::move(authority)};
    client.tls->server_name = std::move(server_name);
    const grpc::Response response = grpc::TestPair(server, client).call("/test/Name");
    return response.message + response.status.message;
  };
  CHECK(name_in_call("", "other.example") == "other.example");
  CHECK(name_in_call("other.example:443", "") == "other.example:443");
  CHECK(name_in_call("wrong.example", "").contains("certificate is not valid for wrong.example"));
}

TEST_CASE("a client takes up a renewed file of authorities, whatever it speaks") {
  Executor executor(2);
  const Certificates certificates;
  RunningServer server(executor, echo, with(certificates.server()));
  for (const bool enable_http2 : {true, false}) {
    const std::string path = certificates.path("trusted.pem");
    const auto trust = [&](std::string_view file) {
      std::filesystem::copy_file(certificates.path(file), path + ".new");
      std::filesystem::rename(path + ".new", path);
    };
    const auto client =
        HttpClient::create(executor.any(), {.tls = {.ca_file = path}, .enable_http2 = enable_http2})
            .value();
    trust("ca.pem");
    CHECK(get(executor, *client, https(server)));
    trust("client.pem");
    CHECK_FALSE(get(executor, *client, https(server)));
    trust("server.pem");
    CHECK(get(executor, *client, https(server)));
  }
}

TEST_CASE("a TLS version too low for the client is refused") {
  Executor executor(2);
  const Certificates certificates;
  TlsServerOptions tls = certificates.server();
  tls.max_version = TlsVersion::tls12;
  RunningServer server(executor, echo, with(tls));
  HttpClientOptions options = certificates.client();
  CHECK(outcome(executor, options, https(server)).starts_with("2 https"));
  options.tls.min_version = TlsVersion::tls13;
  CHECK(outcome(executor, options, https(server)).contains("protocol version"));
}

TEST_CASE("the certificates of a port of any kind are those that lie there now") {
  Certificates certificates;
  ManualClock clock;
  std::atomic<int> warnings = 0;
  FreshTls tls(counting_into(warnings), clock);
  CHECK(tls.current() == nullptr);
  auto first = TlsContext::create(certificates.server());
  REQUIRE(first);
  tls.set(*first);
  CHECK(tls.current() == *first);
  std::ofstream(certificates.path("server.pem")) << "broken";
  CHECK(tls.current() == *first);  // Looked at a moment ago.
  for (int look = 0; look < 2; ++look) {
    clock.advance(2s);
    CHECK(tls.current() == *first);
    CHECK(warnings == 1);
  }
  certificates.make("server", "DNS:renewed.example");
  clock.advance(2s);
  CHECK(tls.current() != *first);
}

TEST_CASE("a certificate is for the names and addresses that it lists") {
  Certificates certificates;
  certificates.run("x509 -in server.pem -outform DER -out server.der");
  std::ifstream file(certificates.path("server.der"));
  const std::string certificate{std::istreambuf_iterator<char>(file), {}};
  CHECK(is_certificate_for(certificate, "localhost"));
  CHECK(is_certificate_for(certificate, "127.0.0.1"));
  CHECK_FALSE(is_certificate_for(certificate, "server"));  // Its subject.
  CHECK_FALSE(is_certificate_for(certificate, "127.0.0.2"));
  CHECK_FALSE(is_certificate_for("nonsense", "localhost"));
}

TEST_CASE("a renewed certificate is used, a broken one is not, and TLS can be switched") {
  Executor executor(2);
  Certificates certificates;
  std::atomic<int> warnings = 0;
  HttpServerOptions options = with(certificates.server());
  options.logger = counting_into(warnings);
  RunningServer server(executor, echo, options);
  HttpClientOptions old_name = certificates.client();
  old_name.tls.server_name = "other.example";
  HttpClientOptions new_name = certificates.client();
  new_name.tls.server_name = "renewed.example";
  CHECK(outcome(executor, old_name, https(server)).starts_with("2 https"));
  std::ofstream(certificates.path("server.pem")) << "broken";
  for (int i = 0; i < 5000 && warnings == 0; ++i) {
    CHECK(outcome(executor, old_name, https(server)).starts_with("2 https"));
    std::this_thread::sleep_for(20ms);
  }
  CHECK(warnings > 0);
  CHECK(server.rejected(Rejection::tls_handshake) == 0);
  certificates.make("server", "DNS:renewed.example");
  std::string last;
  for (int i = 0; i < 5000 && !last.starts_with("2 https"); ++i) {
    last = outcome(executor, new_name, https(server));
    std::this_thread::sleep_for(20ms);
  }
  CHECK(last.starts_with("2 https"));
  REQUIRE(server->set_tls(std::nullopt));
  CHECK(outcome(executor, {}, server.url("/")).starts_with("1 http "));
  TlsServerOptions missing = certificates.server();
  missing.key_file = certificates.path("nowhere");
  CHECK(server->set_tls(missing).error().message() ==
        fmt::format("open {}: no such file or directory", missing.key_file));
}

}  // namespace
}  // namespace alloy::net
