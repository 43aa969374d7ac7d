#include "components/shared/exporter/problems.h"

namespace alloy {

void Problems::note(std::string_view subject, const Result<>& result) {
  if (!result && result.error().kind() == ErrorKind::stopped) return;
  const std::string message = result ? "" : result.error().message();
  bool is_new = false;
  {
    const MutexLock lock(mutex_);
    std::string& present = present_[std::string(subject)];
    is_new = present != message;
    present = message;
    if (message.empty()) present_.erase(std::string(subject));
  }
  if (!message.empty()) {
    logger_.log(is_new ? LogLevel::error : LogLevel::debug, "collecting metrics failed",
                {{"what", subject}, {"err", message}});
  } else if (is_new) {
    logger_.info("collecting metrics works again", {{"what", subject}});
  }
}

}  // namespace alloy
