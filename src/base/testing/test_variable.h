// For tests: a variable of the environment that is set as long as this lives.
#pragma once

#include <cstdlib>
#include <string>

namespace alloy {

class TestVariable {
 public:
  TestVariable(const char* name, const std::string& value) : name_(name) {
    ::setenv(name, value.c_str(), 1);
  }
  ~TestVariable() { ::unsetenv(name_); }
  TestVariable(const TestVariable&) = delete;
  TestVariable& operator=(const TestVariable&) = delete;

 private:
  const char* name_;
};

}  // namespace alloy
