#include "lsp/server.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/memory/memory_ceiling.h"
#include "lsp/text_changes.h"
#include "text/json/json_parser.h"

namespace alloy::lsp {
namespace {

constexpr uint64_t request_bytes_max = uint64_t{1} << 30;

struct Method {
  std::string_view name;
  Answer (*answer)(Session& session, const JsonValue& parameters, Scratch& scratch);
};

constexpr std::array methods = {
    Method{"textDocument/formatting", formatting},
    Method{"textDocument/documentSymbol", document_symbol},
    Method{"textDocument/hover", hover},
    Method{"textDocument/completion", completion},
    Method{"textDocument/codeAction", code_action},
    Method{"textDocument/definition", definition},
    Method{"textDocument/documentHighlight", document_highlight},
    Method{"textDocument/references", references},
    Method{"textDocument/prepareRename", prepare_rename},
    Method{"textDocument/rename", rename},
};

bool is_id(const JsonValue& value) { return value.is_text() || value.is_number(); }

JsonValue capabilities(Scratch& scratch, const ClientAbilities& client) {
  constexpr int incremental = 2;
  const JsonValue yes = JsonValue::boolean(true);
  const bool is_utf8 = client.encoding == PositionEncoding::utf8;
  const auto texts = [&](std::vector<JsonValue> list) { return make_array(scratch, list); };
  const JsonValue synchronisation = make_object(
      scratch, {{"openClose", yes}, {"change", JsonValue::number(incremental)}, {"save", yes}});
  const JsonValue triggers = texts({JsonValue::text("."), JsonValue::text("\"")});
  std::vector<JsonMember> members = {
      {"positionEncoding", JsonValue::text(is_utf8 ? "utf-8" : "utf-16")},
      {"textDocumentSync", synchronisation},
      {"documentFormattingProvider", yes},
      {"documentSymbolProvider", yes},
      {"hoverProvider", yes},
      {"definitionProvider", yes},
      {"documentHighlightProvider", yes},
      {"referencesProvider", yes},
      {"renameProvider",
       client.prepares_renames ? make_object(scratch, {{"prepareProvider", yes}}) : yes},
      {"completionProvider", make_object(scratch, {{"triggerCharacters", triggers}})}};
  if (client.applies_corrections) {
    const JsonValue kinds = texts({JsonValue::text("quickfix")});
    members.push_back({"codeActionProvider", make_object(scratch, {{"codeActionKinds", kinds}})});
  }
  return make_object(scratch, members);
}

}  // namespace

Server::Server(ServerOptions options, Send send)
    : options_(std::move(options)),
      send_(std::move(send)),
      session_{.language = options_.language,
               .workspace = Workspace(options_.rule),
               .manual_url = options_.manual_url},
      diagnosis_(session_, [this](const JsonValue& parameters, Scratch& scratch) {
        send_notice("textDocument/publishDiagnostics", parameters, scratch);
      }) {}

void Server::receive(std::string_view bytes) {
  reader_.add(bytes);
  while (auto body = reader_.next()) read(*std::move(body));
}

void Server::read(Result<std::string> body) {
  auto message = std::make_unique<Message>();
  if (!body) {
    message->mistake = {ErrorCode::parse_error, body.error().message()};
  } else {
    message->body = *std::move(body);
    if (const auto content = parse_json(message->body, message->scratch)) {
      message->content = *content;
    } else {
      message->mistake = {ErrorCode::parse_error, "the message is no JSON"};
    }
  }
  if (text_inside(message->content, {"method"}) == "$/cancelRequest")
    return cancel(find_inside(message->content, {"params", "id"}));
  waiting_.push_back(std::move(message));
}

// Requests that have been answered can't be cancelled, and neither can notifications.
void Server::cancel(const JsonValue& id) {
  if (!is_id(id)) return;
  for (const auto& message : waiting_) {
    if (find_inside(message->content, {"id"}) == id && message->content.find("method") != nullptr)
      message->mistake = {ErrorCode::request_cancelled, "the request was cancelled"};
  }
}

bool Server::work() {
  if (is_over_) return false;
  if (!waiting_.empty()) {
    const auto message = std::move(waiting_.front());
    waiting_.pop_front();
    const auto done = under_ceiling(request_bytes_max, [&] { answer(*message); });
    if (done) return true;
    if (const JsonValue id = find_inside(message->content, {"id"}); is_id(id))
      respond(id, refuse(ErrorCode::request_failed, done.error().message()), message->scratch);
    else
      complain(done.error().message());
    return true;
  }
  if (!diagnosis_.has_work()) return false;
  if (const auto done = under_ceiling(request_bytes_max, [&] { diagnosis_.work(); }); !done)
    complain("a configuration isn't checked: " + done.error().message());
  return true;
}

void Server::answer(Message& message) {
  const JsonValue id = find_inside(message.content, {"id"});
  const JsonValue method = find_inside(message.content, {"method"});
  const JsonValue parameters = find_inside(message.content, {"params"});
  Scratch& scratch = message.scratch;
  if (message.mistake)
    return respond(is_id(id) ? id : JsonValue(), std::unexpected(*message.mistake), scratch);
  const bool is_response =
      message.content.find("result") != nullptr || message.content.find("error") != nullptr;
  if (method.is_null() && is_response) return;  // Responses to our requests are ignored.
  if (!method.is_text() || !(id.is_null() || is_id(id))) {
    return respond(is_id(id) ? id : JsonValue(),
                   refuse(ErrorCode::invalid_request, "the message is no request"), scratch);
  }
  if (id.is_null()) return notice(method.as_text(), parameters);
  respond(id, call(method.as_text(), parameters, scratch), scratch);
}

Answer Server::call(std::string_view method, const JsonValue& parameters, Scratch& scratch) {
  if (state_ == State::shut_down)
    return refuse(ErrorCode::invalid_request, "the server has been shut down");
  if (method == "initialize") return initialize(parameters, scratch);
  if (state_ == State::starting)
    return refuse(ErrorCode::server_not_initialized, "the server waits for initialize");
  if (method == "shutdown") {
    state_ = State::shut_down;
    return JsonValue();
  }
  const auto found = std::ranges::find(methods, method, &Method::name);
  if (found == methods.end())
    return refuse(ErrorCode::method_not_found, fmt::format("there is no method {}", method));
  return found->answer(session_, parameters, scratch);
}

Answer Server::initialize(const JsonValue& parameters, Scratch& scratch) {
  if (state_ != State::starting)
    return refuse(ErrorCode::invalid_request, "the server has been initialized before");
  state_ = State::running;
  const JsonValue abilities = find_inside(parameters, {"capabilities"});
  const auto can = [&](std::initializer_list<std::string_view> path) {
    return find_inside(abilities, path) == JsonValue::boolean(true);
  };
  const JsonValue encodings = find_inside(abilities, {"general", "positionEncodings"});
  const bool has_utf8 =
      encodings.is_array() && std::ranges::find(encodings.as_array(), JsonValue::text("utf-8")) !=
                                  encodings.as_array().end();
  session_.client = {
      .encoding = has_utf8 ? PositionEncoding::utf8 : PositionEncoding::utf16,
      .shows_symbol_trees =
          can({"textDocument", "documentSymbol", "hierarchicalDocumentSymbolSupport"}),
      .watches_files = can({"workspace", "didChangeWatchedFiles", "dynamicRegistration"}),
      .takes_snippets = can({"textDocument", "completion", "completionItem", "snippetSupport"}),
      .prepares_renames = can({"textDocument", "rename", "prepareSupport"}),
      .applies_corrections =
          find_inside(abilities, {"textDocument", "codeAction", "codeActionLiteralSupport"})
              .is_object()};
  read_folders(parameters);
  const JsonValue process = find_inside(parameters, {"processId"});
  if (process.is_number() && process.as_number() > 0 && process.as_number() < 1e9)
    client_process_ = static_cast<int>(process.as_number());
  return make_object(
      scratch,
      {{"capabilities", capabilities(scratch, session_.client)},
       {"serverInfo", make_object(scratch, {{"name", JsonValue::text("alloy")},
                                            {"version", make_text(scratch, options_.version)}})}});
}

// The folders that the editor shows: names are looked for in all of their files.
void Server::read_folders(const JsonValue& parameters) {
  std::vector<std::string> folders;
  const JsonValue several = find_inside(parameters, {"workspaceFolders"});
  if (several.is_array()) {
    for (const JsonValue& folder : several.as_array())
      folders.push_back(path_of_uri(text_inside(folder, {"uri"})));
  } else {
    folders.push_back(path_of_uri(text_inside(parameters, {"rootUri"})));
  }
  std::erase(folders, "");
  session_.workspace.set_folders(std::move(folders));
}

// As the protocol says, notifications are ignored if they are unknown, too early or too late.
void Server::notice(std::string_view method, const JsonValue& parameters) {
  if (method == "exit") {
    is_over_ = true;
    return;
  }
  if (state_ != State::running) return;
  if (method == "initialized" && session_.client.watches_files) watch_files();
  if (method == "textDocument/didOpen") open(parameters);
  if (method == "textDocument/didChange") change(parameters);
  if (method == "textDocument/didClose") close(parameters);
  if (method == "textDocument/didSave" || method == "workspace/didChangeWatchedFiles")
    diagnosis_.expire_all();
}

void Server::open(const JsonValue& parameters) {
  const std::string_view uri = text_inside(parameters, {"textDocument", "uri"});
  const JsonValue text = find_inside(parameters, {"textDocument", "text"});
  const JsonValue version = find_inside(parameters, {"textDocument", "version"});
  if (uri.empty() || !text.is_text()) return complain("a document was opened without its text");
  const int64_t number = version.is_number() ? static_cast<int64_t>(version.as_number()) : 0;
  const TextPointer opened = make_open_text(std::string(uri), number, std::string(text.as_text()));
  session_.workspace.open(opened);
  diagnosis_.expire(*opened);
}

void Server::change(const JsonValue& parameters) {
  const std::string_view uri = text_inside(parameters, {"textDocument", "uri"});
  const JsonValue version = find_inside(parameters, {"textDocument", "version"});
  const TextPointer before = session_.workspace.find_open(uri);
  if (before == nullptr) return complain("a document changed that is not open");
  auto text = apply_changes(std::string(before->text()),
                            find_inside(parameters, {"contentChanges"}), session_.client.encoding);
  if (!text) return complain("a change can't be applied: " + text.error().message());
  const int64_t number =
      version.is_number() ? static_cast<int64_t>(version.as_number()) : *before->version + 1;
  const TextPointer changed = make_open_text(before->uri, number, *std::move(text));
  session_.workspace.open(changed);
  diagnosis_.expire(*changed);
}

void Server::close(const JsonValue& parameters) {
  const std::string_view uri = text_inside(parameters, {"textDocument", "uri"});
  const TextPointer closed = session_.workspace.find_open(uri);
  if (closed == nullptr) return complain("a document was closed that is not open");
  session_.workspace.close(uri);
  diagnosis_.expire(*closed);
}

// Asks the client to report changes that other programs make to files.
void Server::watch_files() {
  Scratch scratch;
  const JsonValue watcher = make_object(scratch, {{"globPattern", JsonValue::text("**/*.alloy")}});
  const JsonValue registration = make_object(
      scratch,
      {{"id", JsonValue::text("files")},
       {"method", JsonValue::text("workspace/didChangeWatchedFiles")},
       {"registerOptions", make_object(scratch, {{"watchers", make_array(scratch, {watcher})}})}});
  send(make_object(
      scratch, {{"jsonrpc", JsonValue::text("2.0")},
                {"id", JsonValue::text("files")},
                {"method", JsonValue::text("client/registerCapability")},
                {"params",
                 make_object(scratch, {{"registrations", make_array(scratch, {registration})}})}}));
}

// A notification has no response, so its errors go to the client's log.
void Server::complain(std::string_view text) {
  constexpr int error = 1;
  Scratch scratch;
  send_notice("window/logMessage",
              make_object(scratch, {{"type", JsonValue::number(error)},
                                    {"message", make_text(scratch, text)}}),
              scratch);
}

void Server::respond(const JsonValue& id, const Answer& answer, Scratch& scratch) {
  std::vector<JsonMember> members = {{"jsonrpc", JsonValue::text("2.0")}, {"id", id}};
  if (answer) {
    members.push_back({"result", *answer});
  } else {
    members.push_back(
        {"error",
         make_object(scratch, {{"code", JsonValue::number(static_cast<int>(answer.error().code))},
                               {"message", make_text(scratch, answer.error().message)}})});
  }
  send(make_object(scratch, members));
}

void Server::send_notice(std::string_view method, const JsonValue& parameters, Scratch& scratch) {
  send(make_object(scratch, {{"jsonrpc", JsonValue::text("2.0")},
                             {"method", make_text(scratch, method)},
                             {"params", parameters}}));
}

void Server::send(const JsonValue& message) {
  const std::string body = to_json(message, {.escapes_html = false});
  send_(fmt::format("Content-Length: {}\r\n\r\n{}", body.size(), body));
}

}  // namespace alloy::lsp
