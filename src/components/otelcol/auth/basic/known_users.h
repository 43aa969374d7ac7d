// The users that a server lets in, and which of their passwords have been found right.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/mutex.h"

namespace alloy::otelcol::auth_basic {

struct Login {
  std::string username;
  std::string password;
};

// The class is thread-safe.
class KnownUsers {
 public:
  struct Sources {
    Login login;  // Overrides the other sources. Its password may be a hash.
    std::string file;
    std::string lines;  // Inline htpasswd lines, which override the file.
  };
  KnownUsers(Sources sources, Logger logger);

  // Gives no answer if a hash has to be computed that is slow on purpose.
  std::optional<bool> check_quickly(const Login& login) const;
  bool check(const Login& login) const;

 private:
  // Identifies a version of the file: its inode, size and time of change.
  using FileVersion = std::array<int64_t, 4>;
  struct Entry {
    std::string hash;
    bool is_decoy = false;  // An unknown user gets another's hash, against timing attacks.
  };

  Entry entry_of(const std::string& username) const REQUIRES(mutex_);
  void read_if_changed() const REQUIRES(mutex_);
  void drop_cut_line(std::string& text) const REQUIRES(mutex_);

  const Sources sources_;
  const Logger logger_;
  mutable Mutex mutex_;
  mutable std::optional<FileVersion> version_ GUARDED_BY(mutex_);
  mutable bool is_cut_ GUARDED_BY(mutex_) = false;  // The file's last line was still being written.
  mutable size_t whole_bytes_ GUARDED_BY(mutex_) = 0;  // Its size when it last seemed complete.
  mutable std::map<std::string, std::string> hashes_ GUARDED_BY(mutex_);
  mutable std::string decoy_ GUARDED_BY(mutex_);
  // For each user, a quick digest of the hash and the password that has matched it.
  mutable std::map<std::string, std::string> proven_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::auth_basic
