#include "components/prometheus/exporter/mongodb/client.h"

#include <algorithm>
#include <mongoc/mongoc.h>

#include <fmt/format.h>

#include "base/formats/stray_password.h"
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

// May only be created once both library files are loaded.
struct Library {
  Library() {
    if (!file.load()) return;  // A function is missing from the library.
    initialize();
    log_handler(nullptr, nullptr);  // The library's log messages are also returned as errors.
  }

  const DynamicLibrary& bson = bson_file();
  const DynamicLibrary& file = mongoc_file();
  decltype(&bson_destroy) destroy = bson["bson_destroy"];
  decltype(&bson_new_from_json) from_json = bson["bson_new_from_json"];
  decltype(&bson_iter_array) get_array = bson["bson_iter_array"];
  decltype(&bson_iter_as_bool) get_bool = bson["bson_iter_as_bool"];
  decltype(&bson_iter_date_time) get_date = bson["bson_iter_date_time"];
  decltype(&bson_iter_document) get_document = bson["bson_iter_document"];
  decltype(&bson_iter_as_double) get_double = bson["bson_iter_as_double"];
  decltype(&bson_iter_as_int64) get_integer = bson["bson_iter_as_int64"];
  decltype(&bson_iter_key) get_key = bson["bson_iter_key"];
  decltype(&bson_iter_oid) get_oid = bson["bson_iter_oid"];
  decltype(&bson_iter_utf8) get_text = bson["bson_iter_utf8"];
  decltype(&bson_iter_timestamp) get_timestamp = bson["bson_iter_timestamp"];
  decltype(&bson_iter_type) get_type = bson["bson_iter_type"];
  decltype(&bson_iter_init_from_data) iterate = bson["bson_iter_init_from_data"];
  decltype(&bson_iter_next) next = bson["bson_iter_next"];
  decltype(&bson_oid_to_string) oid_text = bson["bson_oid_to_string"];
  decltype(&bson_get_data) raw = bson["bson_get_data"];
  decltype(&mongoc_client_destroy) client_destroy = file["mongoc_client_destroy"];
  decltype(&mongoc_client_new_from_uri) client_new = file["mongoc_client_new_from_uri"];
  decltype(&mongoc_client_command_simple) command = file["mongoc_client_command_simple"];
  decltype(&mongoc_init) initialize = file["mongoc_init"];
  decltype(&mongoc_log_set_handler) log_handler = file["mongoc_log_set_handler"];
  decltype(&mongoc_uri_set_option_as_bool) set_boolean = file["mongoc_uri_set_option_as_bool"];
  decltype(&mongoc_client_set_error_api) set_error_api = file["mongoc_client_set_error_api"];
  decltype(&mongoc_uri_set_option_as_int32) set_number = file["mongoc_uri_set_option_as_int32"];
  decltype(&mongoc_uri_get_option_as_int32) get_number = file["mongoc_uri_get_option_as_int32"];
  decltype(&mongoc_uri_destroy) uri_destroy = file["mongoc_uri_destroy"];
  decltype(&mongoc_uri_new_with_error) uri_new = file["mongoc_uri_new_with_error"];
};

const Library& library() {
  static const Library loaded;
  return loaded;
}

// MongoDB itself stores no document with more than 180 levels.
constexpr int levels_max = 200;

Result<Document> read_document(std::span<const uint8_t> bytes, Document::Kind kind, int level);

Result<Document> read_value(const bson_iter_t& at, int level) {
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
      return read_document({data, size}, Document::Kind::object, level + 1);
    case BSON_TYPE_ARRAY:
      lib.get_array(&at, &size, &data);
      return read_document({data, size}, Document::Kind::array, level + 1);
    default:
      break;
  }
  return value;
}

Result<Document> read_document(std::span<const uint8_t> bytes, Document::Kind kind, int level) {
  if (level > levels_max)
    return fail(fmt::format("the answer is nested more than {} levels deep", levels_max));
  const Library& lib = library();
  Document document;
  document.kind = kind;
  bson_iter_t at;
  if (!lib.iterate(&at, bytes.data(), bytes.size())) return document;
  while (lib.next(&at)) {
    TRY(Document value, read_value(at, level));
    document.members.emplace_back(lib.get_key(&at), std::move(value));
  }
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
  auto document = read_document({lib.raw(&reply), reply.len}, Document::Kind::object, 1);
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
  TRY(DriverUri rewritten, make_driver_uri(without_stray_host(options.uri)));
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
    const std::string_view place = cursor["ns"].text;  // The format is "database.collection".
    const size_t dot = place.find('.');
    if (id == 0 || dot == place.npos) return all;
    if (all.size() > documents_max) return fail("the list has more than 1,000,000 documents");
    std::string collection;
    append_json_string(collection, place.substr(dot + 1));
    TRY(answer, run(database, fmt::format("{{\"getMore\": {{\"$numberLong\": \"{}\"}}, "
                                          "\"collection\": {}}}",
                                          id, collection)));
  }
}

std::string hosts_of(std::string_view uri) {
  // Hide the login first: the start of a password that contains a slash would look like a port.
  const std::string shown = hide_url_credentials(without_stray_host(uri));
  uri = shown;
  const size_t scheme = uri.find("://");
  if (scheme != uri.npos) uri.remove_prefix(scheme + 3);
  uri = uri.substr(0, uri.find('/'));
  const size_t at = uri.rfind('@');
  if (at != uri.npos) uri.remove_prefix(at + 1);
  return std::string(uri.substr(0, uri.find('?')));
}

}  // namespace alloy::prometheus::exporter_mongodb
