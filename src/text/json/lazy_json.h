// A JSON text whose long lists are only written while it is read. Values that share their parts,
// such as targets, are many times larger as text.
#pragma once

#include <functional>
#include <list>
#include <string>

namespace alloy {

class LazyJson {
 public:
  using WriteItem = std::function<void(size_t index, LazyJson& out)>;

  LazyJson() = default;
  LazyJson(std::string text) { tail() = std::move(text); }
  LazyJson(const char* text) { tail() = text; }

  // Returns the text to append to, until the next call of another function.
  std::string& tail();
  void append(LazyJson other) { parts_.splice(parts_.end(), other.parts_); }
  // Appends items with commas between them. `write` must own what it reads.
  void append_later(size_t count, WriteItem write);
  size_t written_bytes() const;

  // Removes a piece from the front, and never cuts a string. It is empty if nothing is left.
  std::string take_piece();
  std::string whole() const;

 private:
  // A finished text, followed by items that are written on demand.
  struct Part {
    std::string text;
    size_t next = 0;
    size_t count = 0;
    WriteItem write;
  };

  std::list<Part> parts_;
};

}  // namespace alloy
