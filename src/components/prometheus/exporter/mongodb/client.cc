#include "components/prometheus/exporter/mongodb/client.h"

#include <algorithm>
#include <mongoc/mongoc.h>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/system/dynamic_library.h"
#include "base/text.h"
#include "components/prometheus/exporter/mongodb/driver_uri.h"

namespace alloy::prometheus::exporter_mongodb {
namespace {

constexpr size_t documents_max = 1'000'000;

const DynamicLibrary& bson_file() {
  static const DynamicLibrary file("libbson-1.0.so.0");
  return file;
}

const DynamicLibrary& mongoc_file() {
  static const DynamicLibrary file("libmongoc-1.0.so.0");
  return file;
}

// Only once both files are loaded.
struct Library {
  Library() {
    const DynamicLibrary& bson = bson_file();
    const DynamicLibrary& file = mongoc_file();
    bson.bind(destroy, "bson_destroy");
    bson.bind(from_json, "bson_new_from_json");
    bson.bind(get_array, "bson_iter_array");
    bson.bind(get_bool, "bson_iter_as_bool");
    bson.bind(get_date, "bson_iter_date_time");
    bson.bind(get_document, "bson_iter_document");
    bson.bind(get_double, "bson_iter_as_double");
    bson.bind(get_integer, "bson_iter_as_int64");
    bson.bind(get_key, "bson_iter_key");
    bson.bind(get_oid, "bson_iter_oid");
    bson.bind(get_text, "bson_iter_utf8");
    bson.bind(get_timestamp, "bson_iter_timestamp");
    bson.bind(get_type, "bson_iter_type");
    bson.bind(iterate, "bson_iter_init_from_data");
    bson.bind(next, "bson_iter_next");
    bson.bind(oid_text, "bson_oid_to_string");
    bson.bind(raw, "bson_get_data");
    file.bind(client_destroy, "mongoc_client_destroy");
    file.bind(client_new, "mongoc_client_new_from_uri");
    file.bind(command, "mongoc_client_command_simple");
    file.bind(initialize, "mongoc_init");
    file.bind(log_handler, "mongoc_log_set_handler");
    file.bind(set_boolean, "mongoc_uri_set_option_as_bool");
    file.bind(set_error_api, "mongoc_client_set_error_api");
    file.bind(set_number, "mongoc_uri_set_option_as_int32");
    file.bind(get_number, "mongoc_uri_get_option_as_int32");
    file.bind(uri_destroy, "mongoc_uri_destroy");
    file.bind(uri_new, "mongoc_uri_new_with_error");
    if (!file.load()) return;  // A function is missing.
    initialize();
    log_handler(nullptr, nullptr);  // The library's log messages are also returned as errors.
  }

  decltype(&bson_destroy) destroy = nullptr;
  decltype(&bson_new_from_json) from_json = nullptr;
  decltype(&bson_iter_array) get_array = nullptr;
  decltype(&bson_iter_as_bool) get_bool = nullptr;
  decltype(&bson_iter_date_time) get_date = nullptr;
  decltype(&bson_iter_document) get_document = nullptr;
  decltype(&bson_iter_as_double) get_double = nullptr;
  decltype(&bson_iter_as_int64) get_integer = nullptr;
  decltype(&bson_iter_key) get_key = nullptr;
  decltype(&bson_iter_oid) get_oid = nullptr;
  decltype(&bson_iter_utf8) get_text = nullptr;
  decltype(&bson_iter_timestamp) get_timestamp = nullptr;
  decltype(&bson_iter_type) get_type = nullptr;
  decltype(&bson_iter_init_from_data) iterate = nullptr;
  decltype(&bson_iter_next) next = nullptr;
  decltype(&bson_oid_to_string) oid_text = nullptr;
  decltype(&bson_get_data) raw = nullptr;
  decltype(&mongoc_client_destroy) client_destroy = nullptr;
  decltype(&mongoc_client_new_from_uri) client_new = nullptr;
  decltype(&mongoc_client_command_simple) command = nullptr;
  decltype(&mongoc_init) initialize = nullptr;
  decltype(&mongoc_log_set_handler) log_handler = nullptr;
  decltype(&mongoc_uri_set_option_as_bool) set_boolean = nullptr;
  decltype(&mongoc_client_set_error_api) set_error_api = nullptr;
  decltype(&mongoc_uri_set_option_as_int32) set_number = nullptr;
  decltype(&mongoc_uri_get_option_as_int32) get_number = nullptr;
  decltype(&mongoc_uri_destroy) uri_destroy = nullptr;
  decltype(&mongoc_uri_new_with_error) uri_new = nullptr;
};

const Library& library() {
  static const Library loaded;
  return loaded;
}

Document read_document(const uint8_t* data, size_t size, Document::Kind kind);

Document read_value(const bson_iter_t& at) {
  const Library& lib = library();
  Document value;
  uint32_t size = 0;
  const uint8_t* data = nullptr;
  switch (lib.get_type(&at)) {
    case BSON_TYPE_INT32:
    case BSON_TYPE_INT64:
      value.integer = lib.get_integer(&at);
      [[fallthrough]];
    case BSON_TYPE_DOUBLE:
      value.kind = Document::Kind::number;
      value.number = lib.get_double(&at);
      break;
    case BSON_TYPE_BOOL:
      value.kind = Document::Kind::number;
      value.number = lib.get_bool(&at) ? 1 : 0;
      break;
    case BSON_TYPE_DATE_TIME:
      value.kind = Document::Kind::number;
      value.number = static_cast<double>(lib.get_date(&at));
      break;
    case BSON_TYPE_TIMESTAMP: {
      uint32_t seconds = 0;
      uint32_t increment = 0;
      lib.get_timestamp(&at, &seconds, &increment);
      value.kind = Document::Kind::number;
      value.number = seconds;
      break;
    }
    case BSON_TYPE_UTF8:
      value.kind = Document::Kind::text;
      value.text = lib.get_text(&at, &size);
      break;
    case BSON_TYPE_OID: {
      char text[25] = {};
      lib.oid_text(lib.get_oid(&at), text);
      value.kind = Document::Kind::text;
      value.text = text;
      break;
    }
    case BSON_TYPE_DOCUMENT:
      lib.get_document(&at, &size, &data);
      return read_document(data, size, Document::Kind::object);
    case BSON_TYPE_ARRAY:
      lib.get_array(&at, &size, &data);
      return read_document(data, size, Document::Kind::array);
    default:
      break;
  }
  return value;
}

Document read_document(const uint8_t* data, size_t size, Document::Kind kind) {
  const Library& lib = library();
  Document document;
  document.kind = kind;
  bson_iter_t at;
  if (!lib.iterate(&at, data, size)) return document;
  while (lib.next(&at)) document.members.emplace_back(lib.get_key(&at), read_value(at));
  return document;
}

class LibraryClient final : public Client {
 public:
  LibraryClient(mongoc_client_t* client, DriverUri uri, ClientOptions options)
      : client_(client),
        uri_(std::move(uri)),
        options_(std::move(options)),
        timeout_(options_.deadline - real_clock().steady()) {}
  ~LibraryClient() override { library().client_destroy(client_); }
  LibraryClient(const LibraryClient&) = delete;
  LibraryClient& operator=(const LibraryClient&) = delete;

  Result<Document> run(const std::string& database, const std::string& command) override;
  bool set_limits(SteadyTime deadline, StopToken stop) override {
    options_.deadline = deadline;
    options_.stop = std::move(stop);
    return deadline - real_clock().steady() < timeout_ + 1s;
  }

 private:
  mongoc_client_t* const client_;
  const DriverUri uri_;
  ClientOptions options_;
  const Duration timeout_;
};

Result<Document> LibraryClient::run(const std::string& database, const std::string& command) {
  const Library& lib = library();
  if (options_.stop.stop_requested())
    return fail("nobody waits for the answer", ErrorKind::stopped);
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(options_.deadline - real_clock().steady());
  if (left <= 0ms) return fail("the server took longer than the scrape may", ErrorKind::timeout);
  bson_error_t error = {};
  // The server also stops when the timeout has passed. It accepts no limit for continuing a query.
  std::string limited = command;
  if (!command.starts_with("{\"getMore\""))
    limited =
        fmt::format("{}, \"maxTimeMS\": {}}}", command.substr(0, command.rfind('}')), left.count());
  bson_t* asked = lib.from_json(reinterpret_cast<const uint8_t*>(limited.data()),
                                static_cast<ssize_t>(limited.size()), &error);
  if (asked == nullptr) return fail(error.message);
  bson_t reply;
  const bool is_good = lib.command(client_, database.c_str(), asked, nullptr, &reply, &error);
  lib.destroy(asked);
  Document document = read_document(lib.raw(&reply), reply.len, Document::Kind::object);
  lib.destroy(&reply);
  const bool is_refused = error.domain == MONGOC_ERROR_SERVER;
  if (!is_good) return fail(error.message, is_refused ? ErrorKind::invalid : ErrorKind::failed);
  return document;
}

}  // namespace

Result<> check_library() {
  TRY(bson_file().load());
  TRY(mongoc_file().load(library));
  return bson_file().load();
}

Result<std::unique_ptr<Client>> connect(ClientOptions options) {
  TRY(check_library());
  const Library& lib = library();
  bson_error_t error = {};
  TRY(DriverUri rewritten, make_driver_uri(options.uri));
  mongoc_uri_t* uri = lib.uri_new(rewritten.text.c_str(), &error);
  // The library's message quotes the text, password and all.
  if (uri == nullptr) return fail("mongodb_uri can't be read", ErrorKind::invalid);
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(options.deadline - real_clock().steady());
  const auto limit = static_cast<int32_t>(std::clamp<int64_t>(left.count(), 1, 600'000));
  for (const char* name : {MONGOC_URI_SERVERSELECTIONTIMEOUTMS, MONGOC_URI_CONNECTTIMEOUTMS,
                           MONGOC_URI_SOCKETTIMEOUTMS})
    lib.set_number(uri, name, std::min(lib.get_number(uri, name, limit), limit));
  if (options.is_direct) lib.set_boolean(uri, MONGOC_URI_DIRECTCONNECTION, true);
  mongoc_client_t* client = lib.client_new(uri);
  lib.uri_destroy(uri);
  if (client == nullptr) return fail("mongodb_uri can't be used", ErrorKind::invalid);
  lib.set_error_api(client, MONGOC_ERROR_API_VERSION_2);
  return std::make_unique<LibraryClient>(client, std::move(rewritten), std::move(options));
}

Result<std::vector<Document>> Client::list(const std::string& database,
                                           const std::string& command) {
  std::vector<Document> all;
  TRY(Document answer, run(database, command));
  while (true) {
    const Document& cursor = answer["cursor"];
    const Document& batch = cursor["firstBatch"] ? cursor["firstBatch"] : cursor["nextBatch"];
    for (const auto& [index, document] : batch.members) all.push_back(document);
    const int64_t id = cursor["id"].integer;
    const std::string_view place = cursor["ns"].text;  // "database.collection"
    const size_t dot = place.find('.');
    if (id == 0 || dot == place.npos || all.size() > documents_max) return all;
    std::string collection;
    append_json_string(collection, place.substr(dot + 1));
    TRY(answer, run(database, fmt::format("{{\"getMore\": {{\"$numberLong\": \"{}\"}}, "
                                          "\"collection\": {}}}",
                                          id, collection)));
  }
}

std::string hosts_of(std::string_view uri) {
  // The beginning of a password with a slash would pass for a port.
  const std::string shown = hide_url_credentials(std::string(uri));
  uri = shown;
  const size_t scheme = uri.find("://");
  if (scheme != uri.npos) uri.remove_prefix(scheme + 3);
  uri = uri.substr(0, uri.find('/'));
  const size_t at = uri.rfind('@');
  if (at != uri.npos) uri.remove_prefix(at + 1);
  return std::string(uri.substr(0, uri.find('?')));
}

}  // namespace alloy::prometheus::exporter_mongodb
