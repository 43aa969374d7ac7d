#include "runtime/imports/git_library.h"

#include <csignal>
#include <optional>

#include <fmt/format.h>

#include "base/linux/file_in_memory.h"
#include "base/mutex.h"
#include "net/tls/ca_certificates.h"

namespace alloy::runtime {
namespace {

// libgit2 would look only where the distribution that built it keeps its CA certificates.
Result<> trust_system_ca_certificates(const DynamicLibrary& library) {
  decltype(&git_libgit2_opts) set_option = nullptr;
  TRY(library.load([&] { set_option = library["git_libgit2_opts"]; }));
  TRY(const auto file, FileInMemory::create(net::system_ca_certificates()));
  const char* const no_folder = nullptr;
  // Errors are ignored: libgit2 then keeps its own certificates, and URLs without TLS still work.
  set_option(GIT_OPT_SET_SSL_CERT_LOCATIONS, file->path().c_str(), no_folder);
  return {};
}

Result<GitLibrary> load() {
  // The soname includes the minor version, because libgit2's interface changes with it.
  static DynamicLibrary library("libgit2.so." LIBGIT2_SOVERSION);
  TRY(library.load());
  const GitLibrary git{&library};
  TRY(library.load());            // Checks again, to catch a missing function.
  std::signal(SIGPIPE, SIG_IGN);  // A remote that closes during a write must not kill the process.
  if (const int code = git.libgit2_init(); code < 0) return git_failure(git, code);
  TRY(trust_system_ca_certificates(library));
  return git;
}

// Tells whether a libgit2 error means that the local repository has incomplete files.
bool is_damage(int area, int code) {
  switch (area) {
    case GIT_ERROR_ODB:  // An object that a reference or a tree names must exist.
      return code == GIT_ERROR || code == GIT_ENOTFOUND;
    case GIT_ERROR_REFERENCE:
    case GIT_ERROR_INDEX:
    case GIT_ERROR_OBJECT:
    case GIT_ERROR_ZLIB:
      return code == GIT_ERROR;
    default:
      return false;
  }
}

}  // namespace

Result<const GitLibrary*> git_library() {
  struct Loaded {
    Mutex mutex;
    std::optional<GitLibrary> git GUARDED_BY(mutex);  // Never changes once it is loaded.
  };
  static Loaded loaded;
  MutexLock lock(loaded.mutex);
  if (!loaded.git) {
    TRY(loaded.git, load());
  }
  return &*loaded.git;
}

std::unexpected<Error> git_failure(const GitLibrary& git, int code) {
  const git_error* last = git.error_last();
  if (last == nullptr || last->message == nullptr) return fail(fmt::format("git: error {}", code));
  // libgit2's message is replaced, since the password in a malformed URL can't be found and hidden.
  if (std::string_view(last->message).starts_with("malformed URL"))
    return fail("the URL of the repository or the proxy is malformed; a login may need %-escapes");
  if (is_damage(last->klass, code)) return fail(last->message, ErrorKind::invalid);
  return fail(last->message, code == GIT_ENOTFOUND ? ErrorKind::not_found : ErrorKind::failed);
}

}  // namespace alloy::runtime
