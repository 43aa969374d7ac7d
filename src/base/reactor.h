// The part of Asio that asks the system for events, made to ask less often.
#pragma once

#include <boost/asio/io_context.hpp>

#include "base/busy_alarm.h"

namespace alloy {

// Gives a new context its reactor. While no thread waits for events, `alarm` is started. It may be
// null, and has to outlive the threads of the context. Throws, as Asio does, if the system has no
// descriptor left.
void add_reactor(boost::asio::io_context& context, BusyAlarm* alarm);

}  // namespace alloy
