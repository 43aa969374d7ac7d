// Undoes gzip for bodies that nobody needs before they are complete, such as those of scrapes. All
// at once takes a third of the time that a stream takes.
#pragma once

#include <memory>

#include "net/http/content_decoder.h"

namespace alloy::net {

// The result and the errors are those of make_gzip_decoder(), but the sink may get nothing before
// finish(), and must live until then.
std::unique_ptr<ContentDecoder> make_whole_gzip_decoder();

}  // namespace alloy::net
