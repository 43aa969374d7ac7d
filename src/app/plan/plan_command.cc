// `alloy plan`: asks a running program what a reload with these files would do.
#include <map>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/plan/plan_api.h"
#include "base/text.h"
#include "net/http/client/http_client.h"
#include "services/pages/json_writer.h"
#include "text/json_document.h"

namespace alloy::app {
namespace {

struct PlanOptions {
  std::string endpoint = "http://127.0.0.1:12345";
  net::BasicAuth login;
  net::TlsClientOptions tls;
};

Task<> post_files(net::HttpClient* client, std::string url, std::string body,
                  Result<net::Response>* answer) {
  net::Request request{.method = "POST",
                       .url = std::move(url),
                       .headers = {{"Content-Type", "application/json"}},
                       .body = body};
  *answer = co_await client->fetch(std::move(request), StopToken{});
}

Result<net::Response> ask_for_plan(const PlanOptions& options, const runtime::ConfigSource& files) {
  pages::JsonWriter json;
  json.open('{').key("files").open('[');
  for (const syntax::SourcePointer& file : files.files)
    json.open('{').key("name").text(file->name).key("text").text(file->text).close('}');
  json.close(']').close('}');
  // The files may contain secrets, so they go to this address only.
  net::HttpClientOptions client_options{.tls = options.tls, .follow_redirects = false};
  if (!options.login.username.empty()) client_options.basic_auth = options.login;
  TRY(const auto executor, Executor::create(1, 1));
  TRY(const auto client, net::HttpClient::create(executor->any(), std::move(client_options)));
  std::string url = options.endpoint;
  if (url.ends_with('/')) url.pop_back();
  Result<net::Response> answer = fail("");
  executor->run(post_files(client.get(), url.append(plan::plan_path), json.take(), &answer));
  return answer;
}

std::string argument_line(const JsonNode& argument) {
  const std::string_view name = argument["name"].text();
  const std::string_view before = argument["before"].text();
  const std::string_view after = argument["after"].text();
  if (before.empty()) return fmt::format("    + {} = {}\n", name, after);
  if (after.empty()) return fmt::format("    - {} = {}\n", name, before);
  if (before == after) return fmt::format("    ~ {} = {} (another value)\n", name, after);
  return fmt::format("    ~ {} = {} -> {}\n", name, before, after);
}

std::string plan_text(const JsonNode& plan) {
  std::string text;
  std::map<std::string_view, size_t> counts;
  for (const JsonNode change : plan["changes"].elements()) {
    const std::string_view reason = change["reason"].text();
    ++counts[change["action"].text()];
    text += fmt::format("{} {}{}{}\n", change["action"].text(), change["id"].text(),
                        reason.empty() ? "" : ": ", reason);
    for (const JsonNode argument : change["arguments"].elements()) text += argument_line(argument);
  }
  if (text.empty()) return "No changes.\n";
  text += fmt::format("\n{} to add, {} to change, {} to restart, {} to remove.\n", counts["add"],
                      counts["change"], counts["restart"], counts["remove"]);
  for (const JsonNode data : plan["waiting"].elements()) {
    text += fmt::format("Data waits in {} ({} items): {}.\n", data["id"].text(),
                        data["items"].integer(), data["fate"].text());
  }
  return text;
}

Result<int> print_plan(const PlanOptions& options, const Invocation& call) {
  if (options.login.username.empty() != options.login.password_file.empty())
    return fail("--username and --password-file need each other", ErrorKind::invalid);
  TRY(const runtime::ConfigSource files, runtime::read_config(call.arguments[0]));
  TRY(const net::Response answer, ask_for_plan(options, files));
  const auto document = JsonDocument::parse(answer.body);
  const bool is_object = document && document->root().is_object();
  if (is_object && document->root()["error"].is_text())
    return fail(std::string(document->root()["error"].text()));
  if (answer.status != 200 || !is_object || !document->root()["changes"].is_array())
    return fail(fmt::format("the program has sent no plan: {}", answer.status_line));
  const std::string text = plan_text(document->root());
  TRY(document->check());
  call.console.out(text);
  return 0;
}

}  // namespace

Command plan_command() {
  auto o = std::make_shared<PlanOptions>();
  return {.use = "plan [flags] path",
          .summary = "Show what a reload with these files would do",
          .description =
              "Asks a running program what it would add, change, restart and remove if it loaded\n"
              "this file or directory, and which waiting data that concerns. Nothing is changed.",
          .flags = {{"endpoint", &o->endpoint, "Address of the program's HTTP server"},
                    {"username", &o->login.username, "User name, if the server asks for one"},
                    {"password-file", &o->login.password_file, "File of that user's password"},
                    {"tls.ca-file", &o->tls.ca_file, "File of the server's certificate authority"},
                    {"tls.cert-file", &o->tls.cert_file, "File of a client certificate"},
                    {"tls.key-file", &o->tls.key_file, "File of that certificate's private key"}},
          .arguments = {1, 1},
          .run = [o](const Invocation& call) { return print_plan(*o, call); }};
}

}  // namespace alloy::app
