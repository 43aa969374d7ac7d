// What the functions of scripts have in common, whatever language they are written in.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace alloy::pyroscope::ebpf {

class ScriptFunction {
 public:
  ScriptFunction(std::string name, std::string file)
      : name_(std::move(name)), file_(std::move(file)) {}
  virtual ~ScriptFunction() = default;
  ScriptFunction(const ScriptFunction&) = delete;
  ScriptFunction& operator=(const ScriptFunction&) = delete;

  const std::string& name() const { return name_; }
  const std::string& file() const { return file_; }
  // The line of the source text that an instruction comes from; 0 if nobody knows.
  virtual int64_t line_at(uint64_t instruction) const = 0;

 private:
  std::string name_;
  std::string file_;
};

// A function of which only one line matters, or that has no lines.
class OneLine final : public ScriptFunction {
 public:
  OneLine(std::string name, std::string file, int64_t line)
      : ScriptFunction(std::move(name), std::move(file)), line_(line) {}
  int64_t line_at(uint64_t) const override { return line_; }

 private:
  int64_t line_;
};

// A function that runs or waits for one that it has called.
struct ScriptFrame {
  std::shared_ptr<const ScriptFunction> function;
  uint64_t instruction = 0;
  auto operator<=>(const ScriptFrame&) const = default;
};

}  // namespace alloy::pyroscope::ebpf
