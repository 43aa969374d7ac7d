// A test helper that sets an environment variable for as long as the object lives.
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
