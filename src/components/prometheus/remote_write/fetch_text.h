// Fetches the texts of label pairs, which lie all over the memory, before they are needed.
#pragma once

#include "signals/label_pool.h"

namespace alloy::prometheus::remote_write {

// Prefetches the text of a label pair. Many calls in a row take hardly longer than one, because the
// CPU overlaps their cache misses. Using each text before fetching the next one loses that.
inline void fetch_text(const LabelPool& pool, LabelId id) {
  const std::string_view text = pool.encoded(id);  // This loads the text's first bytes.
  __builtin_prefetch(text.data() + text.size());
}

}  // namespace alloy::prometheus::remote_write
