// The linked librdkafka calls Cyrus SASL only for Kerberos. That library loads the system's
// plugins, so it has to be the system's too. These functions load it for the first login that needs
// it.
#include <mutex>
#include <sasl/sasl.h>

#include "base/system/dynamic_library.h"

namespace {

constexpr int not_installed = -1000;  // Cyrus SASL has no such result.

// Red Hat's family has another number for the same interface.
const alloy::DynamicLibrary* library() {
  static const alloy::DynamicLibrary debian("libsasl2.so.2");
  static const alloy::DynamicLibrary red_hat("libsasl2.so.3");
  if (debian.load()) return &debian;
  return red_hat.load() ? &red_hat : nullptr;
}

// Only once the library has been loaded.
template <class Function>
Function* loaded(Function*, const char* name) {
  return reinterpret_cast<Function*>(library()->symbol(name));
}

int initialise() {
  static std::mutex mutex;
  static int result = not_installed;  // Guarded by the mutex.
  const std::lock_guard lock(mutex);
  if (result != SASL_OK && library() != nullptr)
    result = loaded(sasl_client_init, "sasl_client_init")(nullptr);
  return result;
}

}  // namespace

// librdkafka calls this with its first client, whatever its login.
int sasl_client_init(const sasl_callback_t*) { return SASL_OK; }

int sasl_client_new(const char* service, const char* server, const char* local, const char* remote,
                    const sasl_callback_t* callbacks, unsigned flags, sasl_conn_t** connection) {
  if (const int result = initialise(); result != SASL_OK) return result;
  return loaded(sasl_client_new, __func__)(service, server, local, remote, callbacks, flags,
                                           connection);
}

const char* sasl_errstring(int result, const char* languages, const char** language) {
  if (result == not_installed) {
    return "Kerberos needs Cyrus SASL; install the package libsasl2-modules-gssapi-mit "
           "(as an rpm: cyrus-sasl-gssapi)";
  }
  return loaded(sasl_errstring, __func__)(result, languages, language);
}

// The other functions take a connection, so the library has been loaded.

int sasl_client_start(sasl_conn_t* connection, const char* mechanisms, sasl_interact_t** prompts,
                      const char** out, unsigned* out_size, const char** chosen) {
  return loaded(sasl_client_start, __func__)(connection, mechanisms, prompts, out, out_size,
                                             chosen);
}

int sasl_client_step(sasl_conn_t* connection, const char* in, unsigned in_size,
                     sasl_interact_t** prompts, const char** out, unsigned* out_size) {
  return loaded(sasl_client_step, __func__)(connection, in, in_size, prompts, out, out_size);
}

void sasl_dispose(sasl_conn_t** connection) {
  if (*connection != nullptr) loaded(sasl_dispose, __func__)(connection);
}

const char* sasl_errdetail(sasl_conn_t* connection) {
  return loaded(sasl_errdetail, __func__)(connection);
}

int sasl_getprop(sasl_conn_t* connection, int property, const void** value) {
  return loaded(sasl_getprop, __func__)(connection, property, value);
}

int sasl_listmech(sasl_conn_t* connection, const char* user, const char* prefix,
                  const char* separator, const char* suffix, const char** list, unsigned* size,
                  int* count) {
  return loaded(sasl_listmech, __func__)(connection, user, prefix, separator, suffix, list, size,
                                         count);
}
