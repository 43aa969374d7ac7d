#include "components/prometheus/exporter/snmp/protocol/snmp_security.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "text/big_endian.h"

namespace alloy::net {

struct SnmpUser::Digest {
  std::string_view name;
  const EVP_MD* (*algorithm)();
  size_t size;  // The number of digest bytes that a message carries.
};

struct SnmpUser::Cipher {
  std::string_view name;
  const EVP_CIPHER* (*algorithm)();
  size_t key_size;
  bool is_des = false;
  bool extends_by_password = false;  // Decides how a key that is too short is extended.
};

namespace {

constexpr uint8_t flag_auth = 1;
constexpr uint8_t flag_priv = 2;
constexpr uint8_t flag_reportable = 4;
constexpr size_t message_size_max = 65507;
constexpr int64_t user_based = 3;  // The number of the user-based security model.

const std::array digests = {
    SnmpUser::Digest{"MD5", EVP_md5, 12},       SnmpUser::Digest{"SHA", EVP_sha1, 12},
    SnmpUser::Digest{"SHA224", EVP_sha224, 16}, SnmpUser::Digest{"SHA256", EVP_sha256, 24},
    SnmpUser::Digest{"SHA384", EVP_sha384, 32}, SnmpUser::Digest{"SHA512", EVP_sha512, 48}};

// DES is done as triple DES with one key three times, since OpenSSL may lack plain DES.
const std::array ciphers = {SnmpUser::Cipher{"DES", EVP_des_ede3_cbc, 16, true},
                            SnmpUser::Cipher{"AES", EVP_aes_128_cfb128, 16},
                            SnmpUser::Cipher{"AES192", EVP_aes_192_cfb128, 24},
                            SnmpUser::Cipher{"AES256", EVP_aes_256_cfb128, 32},
                            SnmpUser::Cipher{"AES192C", EVP_aes_192_cfb128, 24, false, true},
                            SnmpUser::Cipher{"AES256C", EVP_aes_256_cfb128, 32, false, true}};

std::string hash(const EVP_MD* algorithm, std::string_view bytes) {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), out, &size, algorithm, nullptr);
  return {reinterpret_cast<const char*>(out), size};
}

// RFC 3414, A.2: the digest of a megabyte of the password, over and over.
std::string key_of(const EVP_MD* algorithm, std::string_view password) {
  constexpr size_t size = 1 << 20;
  std::string repeated;
  repeated.reserve(size + password.size());
  while (repeated.size() < size) repeated += password;
  repeated.resize(size);
  return hash(algorithm, repeated);
}

std::string localize(const EVP_MD* algorithm, const std::string& key, std::string_view engine) {
  return hash(algorithm, key + std::string(engine) + key);
}

std::string sign(const SnmpUser::Digest& digest, const std::string& key, std::string_view message) {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  HMAC(digest.algorithm(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(message.data()), message.size(), out, &size);
  return {reinterpret_cast<const char*>(out), digest.size};
}

enum class Direction : unsigned char { encrypt, decrypt };

// The key and the start value that a message's salt leads to.
struct Secret {
  std::string key;
  std::string start;
};

Secret secret_of(const SnmpUser::Cipher& cipher, const std::string& key, std::string_view salt,
                 int64_t boots, int64_t time) {
  if (!cipher.is_des)
    return {key, to_big_endian(static_cast<uint64_t>(boots), 4) +
                     to_big_endian(static_cast<uint64_t>(time), 4) + std::string(salt)};
  Secret secret;
  for (int i = 0; i < 3; ++i) secret.key += key.substr(0, 8);
  for (size_t i = 0; i < 8; ++i)
    secret.start += static_cast<char>(key[8 + i] ^ (i < salt.size() ? salt[i] : 0));
  return secret;
}

Result<std::string> crypt(const SnmpUser::Cipher& cipher, const Secret& secret,
                          std::string_view data, Direction direction) {
  std::string input(data);
  if (cipher.is_des) input.resize((input.size() + 7) / 8 * 8);  // DES needs whole blocks.
  std::string out(input.size() + 32, '\0');
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  int size = 0;
  const bool is_good =
      EVP_CipherInit_ex(context.get(), cipher.algorithm(), nullptr, bytes(secret.key),
                        bytes(secret.start), direction == Direction::encrypt ? 1 : 0) == 1 &&
      EVP_CIPHER_CTX_set_padding(context.get(), 0) == 1 &&
      EVP_CipherUpdate(context.get(), reinterpret_cast<unsigned char*>(out.data()), &size,
                       bytes(input), static_cast<int>(input.size())) == 1;
  if (!is_good) return fail("the message can't be encrypted or decrypted");
  out.resize(static_cast<size_t>(size));
  return out;
}

}  // namespace

Result<std::shared_ptr<const SnmpUser>> SnmpUser::create(Options options) {
  auto user = std::make_shared<SnmpUser>();
  user->name_ = std::move(options.name);
  if (options.auth_protocol.empty()) return user;
  const auto digest = std::ranges::find(digests, options.auth_protocol, &Digest::name);
  if (digest == digests.end())
    return fail("unknown protocol for authentication: " + options.auth_protocol,
                ErrorKind::invalid);
  if (options.auth_password.empty()) return fail("the password is missing", ErrorKind::invalid);
  user->digest_ = &*digest;
  user->auth_key_ = key_of(digest->algorithm(), options.auth_password);
  if (options.priv_protocol.empty()) return user;
  const auto cipher = std::ranges::find(ciphers, options.priv_protocol, &Cipher::name);
  if (cipher == ciphers.end())
    return fail("unknown protocol for privacy: " + options.priv_protocol, ErrorKind::invalid);
  if (options.priv_password.empty())
    return fail("the password for privacy is missing", ErrorKind::invalid);
  user->cipher_ = &*cipher;
  user->priv_key_ = key_of(digest->algorithm(), options.priv_password);
  return user;
}

void SnmpSecurity::learn(std::string_view engine, int64_t boots, int64_t time) {
  boots_ = boots;
  time_ = time;
  if (engine == engine_ || engine.empty()) return;
  engine_ = engine;
  if (user_->digest_ == nullptr) return;
  const EVP_MD* algorithm = user_->digest_->algorithm();
  auth_key_ = localize(algorithm, user_->auth_key_, engine_);
  if (user_->cipher_ == nullptr) return;
  priv_key_ = localize(algorithm, user_->priv_key_, engine_);
  while (priv_key_.size() < user_->cipher_->key_size) {
    priv_key_ += user_->cipher_->extends_by_password
                     ? localize(algorithm, key_of(algorithm, priv_key_), engine_)
                     : hash(algorithm, priv_key_);
  }
  priv_key_.resize(user_->cipher_->key_size);
  RAND_bytes(reinterpret_cast<unsigned char*>(&salt_), sizeof salt_);
}

std::string SnmpSecurity::envelope(int32_t id, uint8_t flags, std::string_view auth,
                                   std::string_view salt, std::string_view data) const {
  const std::string header = ber::write(
      ber::sequence, ber::write_integer(id) + ber::write_integer(message_size_max) +
                         ber::write(ber::octets, std::string(1, static_cast<char>(flags))) +
                         ber::write_integer(user_based));
  const std::string security =
      ber::write(ber::sequence, ber::write(ber::octets, engine_) + ber::write_integer(boots_) +
                                    ber::write_integer(time_) +
                                    ber::write(ber::octets, engine_.empty() ? "" : user_->name_) +
                                    ber::write(ber::octets, auth) + ber::write(ber::octets, salt));
  return ber::write(ber::sequence, ber::write_integer(3) + header +
                                       ber::write(ber::octets, security) + std::string(data));
}

std::string SnmpSecurity::write_discovery(int32_t id) const {
  const std::string scoped = ber::write(ber::octets, "") + ber::write(ber::octets, "") +
                             write_snmp_pdu({.request_id = id});
  return envelope(id, flag_reportable, "", "", ber::write(ber::sequence, scoped));
}

Result<std::string> SnmpSecurity::write(const SnmpPdu& pdu) {
  const SnmpUser::Digest* digest = user_->digest_;
  const SnmpUser::Cipher* cipher = user_->cipher_;
  std::string data =
      ber::write(ber::sequence, ber::write(ber::octets, engine_) +
                                    ber::write(ber::octets, context_) + write_snmp_pdu(pdu));
  uint8_t flags = flag_reportable;
  std::string salt;
  if (cipher != nullptr) {
    flags |= flag_priv;
    // A DES salt begins with the engine's boot count. For DES and AES, salts only have to be
    // unique.
    salt = cipher->is_des
               ? to_big_endian(static_cast<uint64_t>(boots_), 4) + to_big_endian(++salt_, 4)
               : to_big_endian(++salt_, 8);
    TRY(const std::string hidden, crypt(*cipher, secret_of(*cipher, priv_key_, salt, boots_, time_),
                                        data, Direction::encrypt));
    data = ber::write(ber::octets, hidden);
  }
  if (digest == nullptr) return envelope(pdu.request_id, flags, "", salt, data);
  flags |= flag_auth;
  // The signature is computed over the message with zeros in the signature field.
  const std::string zeros(digest->size, '\0');
  const std::string signature =
      sign(*digest, auth_key_, envelope(pdu.request_id, flags, zeros, salt, data));
  return envelope(pdu.request_id, flags, signature, salt, data);
}

Result<SnmpPdu> SnmpSecurity::read(std::string_view message) {
  TRY(const std::string_view content, ber::Reader(message).next(ber::sequence));
  ber::Reader reader(content);
  TRY(const int64_t version, reader.next_integer());
  if (version != 3) return fail("the answer has another version of SNMP", ErrorKind::invalid);
  TRY(const std::string_view header, reader.next(ber::sequence));
  TRY(const std::string_view security, reader.next(ber::octets));
  ber::Reader header_reader(header);
  TRY(header_reader.next_integer());
  TRY(header_reader.next_integer());
  TRY(const std::string_view flag_bytes, header_reader.next(ber::octets));
  const int flags = flag_bytes.empty() ? 0 : flag_bytes[0];
  TRY(const std::string_view parameters, ber::Reader(security).next(ber::sequence));
  ber::Reader parameter(parameters);
  TRY(const std::string_view engine, parameter.next(ber::octets));
  TRY(const int64_t boots, parameter.next_integer());
  TRY(const int64_t time, parameter.next_integer());
  TRY(parameter.next(ber::octets));
  TRY(const std::string_view signature, parameter.next(ber::octets));
  TRY(const std::string_view salt, parameter.next(ber::octets));
  if ((flags & flag_auth) != 0 && user_->digest_ != nullptr && knows_engine()) {
    std::string unsigned_message(message);
    const auto at = static_cast<size_t>(signature.data() - message.data());
    std::fill_n(unsigned_message.begin() + static_cast<ptrdiff_t>(at), signature.size(), '\0');
    const std::string expected = sign(*user_->digest_, auth_key_, unsigned_message);
    if (expected.size() != signature.size() ||
        CRYPTO_memcmp(expected.data(), signature.data(), expected.size()) != 0)
      return fail("the answer has a wrong signature", ErrorKind::invalid);
  }
  std::string plain;
  std::string_view scoped = reader.rest();
  if ((flags & flag_priv) != 0 && user_->cipher_ != nullptr) {
    TRY(const std::string_view hidden, reader.next(ber::octets));
    const Secret secret = secret_of(*user_->cipher_, priv_key_, salt, boots, time);
    TRY(plain, crypt(*user_->cipher_, secret, hidden, Direction::decrypt));
    scoped = plain;
  }
  TRY(const std::string_view inner, ber::Reader(scoped).next(ber::sequence));
  ber::Reader scope(inner);
  TRY(scope.next(ber::octets));
  TRY(scope.next(ber::octets));
  TRY(SnmpPdu pdu, read_snmp_pdu(scope.rest()));
  // An answer that should be signed, and isn't, may only be a report.
  if (user_->digest_ != nullptr && (flags & flag_auth) == 0 && pdu.type != SnmpPdu::Type::report)
    return fail("the answer has no signature", ErrorKind::invalid);
  learn(engine, boots, time);
  return pdu;
}

}  // namespace alloy::net
