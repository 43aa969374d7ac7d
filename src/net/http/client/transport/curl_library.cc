#include "net/http/client/transport/curl_library.h"

#include <csignal>

#include <curl/curl.h>
#include <fmt/format.h>

#include "base/mutex.h"

namespace alloy::net {
namespace {

// The soname of libcurl 7 and 8 on Debian and Red Hat families; the ABI has not changed since 2006.
DynamicLibrary& library() {
  static DynamicLibrary file("libcurl.so.4");
  return file;
}

Result<> initialise() {
  TRY(library().load());
  const decltype(&curl_global_init) init = library()["curl_global_init"];
  // A peer that closes while we write must be an error, not the end of the program: libcurl with
  // CURLOPT_NOSIGNAL leaves this to us.
  std::signal(SIGPIPE, SIG_IGN);
  const CURLcode code = init(CURL_GLOBAL_ALL);
  if (code != CURLE_OK)
    return fail(fmt::format("initialising libcurl: error {}", static_cast<int>(code)));
  return {};
}

}  // namespace

Result<> load_curl() {
  struct Loading {
    Mutex mutex;
    bool is_ready GUARDED_BY(mutex) = false;
  };
  static Loading loading;
  const MutexLock lock(loading.mutex);
  if (!loading.is_ready) {
    TRY(initialise());
  }
  loading.is_ready = true;
  return {};
}

DynamicLibrary::Symbol curl_symbol(const char* name) { return library()[name]; }

}  // namespace alloy::net
