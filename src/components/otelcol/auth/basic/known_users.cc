#include "components/otelcol/auth/basic/known_users.h"

#include <sys/stat.h>

#include "base/file.h"
#include "base/formats/cut_credential.h"
#include "base/linux/file_info.h"
#include "base/text.h"
#include "components/otelcol/auth/basic/password_file.h"
#include "services/http/basic_auth.h"
#include "text/digest.h"

namespace alloy::otelcol::auth_basic {

KnownUsers::KnownUsers(Sources sources, Logger logger)
    : sources_(std::move(sources)), logger_(std::move(logger)) {
  const MutexLock lock(mutex_);
  read_if_changed();
}

void KnownUsers::drop_cut_line(std::string& text) const {
  const size_t last = text.rfind('\n') + 1;
  const bool has_shrunk =
      has_shrunk_to_guessable(text.substr(last), whole_bytes_, text.size(), /*has_user=*/true);
  if (has_shrunk)
    logger_.warn("the last line of the htpasswd file seems cut off; add a line end if it isn't");
  if (is_cut_ || has_shrunk)
    text.resize(last);
  else if (text.size() > whole_bytes_ || (!text.empty() && !is_being_written(sources_.file)))
    whole_bytes_ = text.size();
}

void KnownUsers::read_if_changed() const {
  struct stat status = {};
  const bool has_file = !sources_.file.empty() && stat(sources_.file.c_str(), &status) == 0;
  const FileVersion version = {static_cast<int64_t>(status.st_ino), status.st_size,
                               status.st_ctim.tv_sec, status.st_ctim.tv_nsec};
  // Closing a file doesn't change its version, so a half-written one is checked for writers.
  if (version_ == version && (!is_cut_ || is_being_written(sources_.file))) return;
  const bool had_writer = has_file && is_being_written(sources_.file);
  Result<std::string> text = has_file ? read_file(sources_.file) : std::string();
  // A half-written last line is ignored, or the beginning of a password would be accepted.
  is_cut_ = text && !text->empty() && !text->ends_with('\n') &&
            (had_writer || is_being_written(sources_.file));
  if (text) drop_cut_line(*text);
  version_ = text ? std::optional(version) : std::nullopt;
  if (!text) logger_.warn("the users of the htpasswd file are refused", {{"err", text.error()}});
  hashes_ = parse_htpasswd(text.value_or("") + "\n" + sources_.lines);
  std::erase_if(proven_, [this](const auto& entry) {
    mutex_.assume_held();
    return !hashes_.contains(entry.first);
  });
  decoy_.clear();
  for (const auto& [user, hash] : hashes_) {
    const HashForm form = form_of(hash);
    if (form == HashForm::slow) decoy_ = hash;
    if (form == HashForm::unusable) {
      logger_.warn("a user of htpasswd is refused: the entry is locked, empty or an unknown hash",
                   {{"user", user}});
    } else if (form == HashForm::des) {
      logger_.warn("an entry of htpasswd is a DES hash or plain text, which both are no protection",
                   {{"user", user}});
    }
  }
}

KnownUsers::Entry KnownUsers::entry_of(const std::string& username) const {
  if (!username.empty() && username == sources_.login.username) {
    // `echo "$UNSET" > file` leaves only a newline, which counts as an empty password.
    const std::string& password = sources_.login.password;
    return {trim(password, "\r\n").empty() ? std::string() : password};
  }
  read_if_changed();
  const auto found = hashes_.find(username);
  return found != hashes_.end() ? Entry{found->second} : Entry{decoy_, true};
}

std::optional<bool> KnownUsers::check_quickly(const Login& login) const {
  // An entry may be the hash of a variable that wasn't set.
  if (login.password.empty()) return false;
  const MutexLock lock(mutex_);
  const Entry entry = entry_of(login.username);
  const HashForm form = form_of(entry.hash);
  // The argument `password` may be any text, even one that disables a user in a password file.
  if (form == HashForm::unusable && !entry.hash.empty() && !login.username.empty() &&
      login.username == sources_.login.username)
    return equal_in_constant_time(login.password, entry.hash);
  if (form != HashForm::slow) return fits_hash(login.password, entry.hash);
  const auto proven = proven_.find(login.username);
  if (entry.is_decoy || proven == proven_.end() ||
      !equal_in_constant_time(hmac_sha256_hex(entry.hash, login.password), proven->second))
    return std::nullopt;
  return true;
}

bool KnownUsers::check(const Login& login) const {
  if (const auto answer = check_quickly(login)) return *answer;
  MutexLock lock(mutex_);
  const Entry entry = entry_of(login.username);
  lock.unlock();
  if (!fits_hash(login.password, entry.hash) || entry.is_decoy) return false;
  lock.lock();
  proven_[login.username] = hmac_sha256_hex(entry.hash, login.password);
  return true;
}

}  // namespace alloy::otelcol::auth_basic
