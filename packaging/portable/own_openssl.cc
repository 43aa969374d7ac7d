// The linked OpenSSL reads no openssl.cnf. That file is written for the system's version: it may
// name algorithms that ours doesn't know, or modules that would bring the system's library along.
#include <openssl/crypto.h>

namespace {

[[gnu::constructor(101)]] void ignore_configuration_of_openssl() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

}  // namespace
