// Files in memory, for tests: with a size limit for all of them, faults on demand, and contents
// that a test may look at and damage. From any thread, except for the public members.
#pragma once

#include <algorithm>
#include <cstring>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/mutex.h"
#include "queue/file_system.h"

namespace alloy::queue {

class MemoryFileSystem final : public FileSystem {
 public:
  using Content = std::shared_ptr<std::string>;

  std::map<std::string, Content> contents;
  uint64_t bytes_max = UINT64_MAX;  // A write beyond this stores what fits and fails like ENOSPC.
  bool fail_reads = false;
  bool fail_writes = false;  // Makes writes fail without storing anything.
  bool fail_opens = false;   // Makes creating files fail.
  bool fail_truncates = false;
  std::optional<std::string> denied_suffix;  // Existing files with this suffix can't be opened.

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    const MutexLock lock(*mutex_);
    auto found = contents.find(path);
    if (found != contents.end() && denied_suffix && path.ends_with(*denied_suffix))
      return fail("permission denied: " + path);
    if (found == contents.end()) {
      if (mode != OpenMode::create) return fail("no such file: " + path, ErrorKind::not_found);
      if (fail_opens) return fail("permission denied: " + path);
      found = contents.emplace(path, std::make_shared<std::string>()).first;
    }
    return std::make_unique<MemoryFile>(*this, found->second);
  }
  bool is_missing(const std::string& path) override {
    const MutexLock lock(*mutex_);
    const auto inside = contents.lower_bound(path + "/");
    const bool is_folder = inside != contents.end() && inside->first.starts_with(path + "/");
    return !is_folder && !contents.contains(path);
  }
  Result<> create_folder(const std::string&) override {
    if (fail_opens) return fail("permission denied");
    return {};
  }
  Result<std::vector<std::string>> list(const std::string& folder) override {
    const MutexLock lock(*mutex_);
    std::vector<std::string> names;
    for (const auto& [path, content] : contents) {
      if (!path.starts_with(folder + "/")) continue;
      const size_t begin = folder.size() + 1;
      std::string name = path.substr(begin, path.find('/', begin) - begin);
      if (names.empty() || names.back() != name) names.push_back(std::move(name));
    }
    return names;
  }
  Result<> remove(const std::string& path) override {
    const MutexLock lock(*mutex_);
    contents.erase(path);
    return {};
  }
  Result<> rename(const std::string& from, const std::string& to) override {
    const MutexLock lock(*mutex_);
    const auto found = contents.find(from);
    if (found == contents.end()) return fail("no such file: " + from, ErrorKind::not_found);
    Content content = std::move(found->second);
    contents.erase(found);
    contents[to] = std::move(content);
    return {};
  }
  Result<> link(const std::string& from, const std::string& to) override {
    const MutexLock lock(*mutex_);
    if (!contents.contains(from)) return fail("no such file: " + from, ErrorKind::not_found);
    contents[to] = contents[from];
    return {};
  }
  Result<> sync_folder(const std::string& folder) override {
    const MutexLock lock(*mutex_);
    const auto is_inside = [&](const auto& file) {
      return file.first.substr(0, file.first.rfind('/')) == folder;
    };
    std::erase_if(synced_names_, is_inside);
    std::ranges::copy_if(contents, std::inserter(synced_names_, synced_names_.end()), is_inside);
    return {};
  }
  Result<uint64_t> free_bytes(const std::string&) override {
    const MutexLock lock(*mutex_);
    return bytes_max - std::min(bytes_max, used_locked());
  }

  uint64_t used() const {
    const MutexLock lock(*mutex_);
    return used_locked();
  }
  // Returns a copy of the files, as they would be if the process died at this moment.
  MemoryFileSystem snapshot() const {
    const MutexLock lock(*mutex_);
    MemoryFileSystem copy;
    for (const auto& [path, content] : contents) {
      copy.contents[path] = std::make_shared<std::string>(*content);
    }
    return copy;
  }
  // Selects the file names that survive a loss of power. Of the contents, only synced bytes do.
  enum class Names : unsigned char { synced, present };  // A disk may keep unsynced names.
  MemoryFileSystem after_power_loss(Names names = Names::synced) const {
    const MutexLock lock(*mutex_);
    MemoryFileSystem copy;
    const MutexLock copy_lock(*copy.mutex_);
    for (const auto& [path, content] : names == Names::synced ? synced_names_ : contents) {
      const auto synced = synced_bytes_.find(content);
      copy.contents[path] =
          std::make_shared<std::string>(synced != synced_bytes_.end() ? synced->second : "");
      copy.synced_bytes_[copy.contents[path]] = *copy.contents[path];
    }
    copy.synced_names_ = copy.contents;
    return copy;
  }

 private:
  class MemoryMapping final : public Mapping {
   public:
    explicit MemoryMapping(Content content) : content_(std::move(content)) {}
    std::span<char> bytes() override { return *content_; }

   private:
    Content content_;
  };

  class MemoryFile final : public File {
   public:
    MemoryFile(MemoryFileSystem& owner, Content content)
        : owner_(owner), content_(std::move(content)) {}

    Result<> write_at(uint64_t offset, std::span<const std::string_view> parts) override {
      const MutexLock lock(*owner_.mutex_);
      if (owner_.fail_writes) return fail("input/output error");
      for (const std::string_view part : parts) {
        const uint64_t end = offset + part.size();
        const uint64_t grows = end > content_->size() ? end - content_->size() : 0;
        const uint64_t room = owner_.bytes_max - std::min(owner_.bytes_max, owner_.used_locked());
        const uint64_t fits =
            part.size() - std::min<uint64_t>(part.size(), grows > room ? grows - room : 0);
        if (fits > 0 && offset + fits > content_->size()) content_->resize(offset + fits);
        if (fits > 0) std::memcpy(content_->data() + offset, part.data(), fits);
        if (fits < part.size()) return fail("no space left on device", ErrorKind::full);
        offset = end;
      }
      return {};
    }
    Result<size_t> read_at(uint64_t offset, std::span<char> out) override {
      const MutexLock lock(*owner_.mutex_);
      if (owner_.fail_reads) return fail("input/output error");
      if (offset >= content_->size()) return size_t{0};
      const size_t size = std::min<size_t>(out.size(), content_->size() - offset);
      std::memcpy(out.data(), content_->data() + offset, size);
      return size;
    }
    Result<> truncate(uint64_t size) override {
      const MutexLock lock(*owner_.mutex_);
      if (owner_.fail_truncates) return fail("input/output error");
      content_->resize(size);
      return {};
    }
    Result<> sync() override {
      const MutexLock lock(*owner_.mutex_);
      if (owner_.fail_writes) return fail("input/output error");
      owner_.synced_bytes_[content_] = *content_;
      return {};
    }
    Result<uint64_t> size() override {
      const MutexLock lock(*owner_.mutex_);
      return content_->size();
    }
    Result<std::unique_ptr<Mapping>> map(uint64_t size) override {
      const MutexLock lock(*owner_.mutex_);
      if (owner_.used_locked() - content_->size() + size > owner_.bytes_max) {
        return fail("no space left on device", ErrorKind::full);
      }
      content_->resize(size);
      return std::make_unique<MemoryMapping>(content_);
    }

   private:
    MemoryFileSystem& owner_;
    Content content_;
  };

  uint64_t used_locked() const REQUIRES(*mutex_) {
    uint64_t sum = 0;
    for (const auto& [path, content] : contents) sum += content->size();
    return sum;
  }

  // Also guards the contents. A pointer, so that snapshots can be returned.
  std::shared_ptr<Mutex> mutex_ = std::make_shared<Mutex>();
  std::map<std::string, Content> synced_names_ GUARDED_BY(*mutex_);
  std::map<Content, std::string> synced_bytes_ GUARDED_BY(*mutex_);
};

}  // namespace alloy::queue
