// loki.source.windowsevent reads event logs of Windows. This program runs on Linux, where it takes
// the same configuration and has nothing to read.
#include <map>

#include "component/component.h"
#include "signals/logs_receiver.h"

namespace alloy::loki::source_windowsevent {
namespace {

struct Arguments {
  int64_t locale = 0;
  std::string eventlog_name;
  std::string xpath_query = "*";
  std::string bookmark_path;
  Duration poll_interval = 3s;
  bool exclude_event_data = false;
  bool exclude_user_data = false;
  bool exclude_event_message = false;
  bool use_incoming_timestamp = false;
  std::vector<LogsReceiverPointer> forward_to;
  std::map<std::string, std::string> labels;
  std::string legacy_bookmark_path;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::locale>("locale", "Locale of the event's text."),
        optional<&T::eventlog_name>("eventlog_name", "Event log to read."),
        optional<&T::xpath_query>("xpath_query", "XPath query that selects events."),
        optional<&T::bookmark_path>("bookmark_path", "Path of the file with the position."),
        optional<&T::poll_interval>("poll_interval", "How often to look for new events."),
        optional<&T::exclude_event_data>("exclude_event_data", "Whether to omit the event's data."),
        optional<&T::exclude_user_data>("exclude_user_data", "Whether to omit the user's data."),
        optional<&T::exclude_event_message>("exclude_event_message",
                                            "Whether to omit the message."),
        optional<&T::use_incoming_timestamp>("use_incoming_timestamp",
                                             "Whether entries keep the event's time."),
        required<&T::forward_to>("forward_to", "Components that receive the entries."),
        optional<&T::labels>("labels", "Labels to add to every entry."),
        optional<&T::legacy_bookmark_path>("legacy_bookmark_path",
                                           "Path of a positions file of Grafana Agent."));
  }
};

class WindowsEvent final : public ComponentWith<Arguments> {
 public:
  explicit WindowsEvent(Options options) : ComponentWith(std::move(options)) {
    logger().info("loki.source.windowsevent only works on windows platforms");
  }
  Result<> update(Arguments) override { return {}; }
};

}  // namespace
}  // namespace alloy::loki::source_windowsevent

namespace alloy {

extern constexpr ComponentType loki_source_windowsevent = {
    .name = "loki.source.windowsevent",
    .doc = "Reads Windows event logs; has no effect on other systems.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_windowsevent::Arguments>,
    .create = create<loki::source_windowsevent::WindowsEvent>,
};

}  // namespace alloy
