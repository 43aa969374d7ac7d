// The user-based security of SNMPv3 (RFC 3414; AES: RFC 3826; SHA-2: RFC 7860).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "components/prometheus/exporter/snmp/protocol/snmp_message.h"

namespace alloy::net {

// The user of a request. The passwords are converted to keys once, which is slow on purpose.
class SnmpUser {
 public:
  struct Options {
    std::string name;
    std::string auth_protocol;  // MD5, SHA, SHA224, SHA256, SHA384, SHA512; empty: none.
    std::string auth_password;
    std::string priv_protocol;  // DES, AES, AES192, AES256, AES192C, AES256C; empty: none.
    std::string priv_password;
  };
  static Result<std::shared_ptr<const SnmpUser>> create(Options options);

  struct Digest;
  struct Cipher;

 private:
  friend class SnmpSecurity;

  std::string name_;
  const Digest* digest_ = nullptr;  // Null: messages are not signed.
  const Cipher* cipher_ = nullptr;  // Null if messages aren't encrypted.
  std::string auth_key_;
  std::string priv_key_;
};

// The security state for one agent, which begins with the discovery of its engine id.
class SnmpSecurity {
 public:
  SnmpSecurity(std::shared_ptr<const SnmpUser> user, std::string context)
      : user_(std::move(user)), context_(std::move(context)) {}

  bool knows_engine() const { return !engine_.empty(); }
  // Returns a discovery message, which makes the agent report its engine id.
  std::string write_discovery(int32_t id) const;
  Result<std::string> write(const SnmpPdu& pdu);
  // The PDU of an answer or a report. Learns the agent's clock from either.
  Result<SnmpPdu> read(std::string_view message);

 private:
  std::string envelope(int32_t id, uint8_t flags, std::string_view auth, std::string_view salt,
                       std::string_view data) const;
  void learn(std::string_view engine, int64_t boots, int64_t time);

  const std::shared_ptr<const SnmpUser> user_;
  const std::string context_;
  std::string engine_;
  int64_t boots_ = 0;
  int64_t time_ = 0;
  std::string auth_key_;  // The key for this engine.
  std::string priv_key_;
  uint64_t salt_ = 0;
};

}  // namespace alloy::net
