// The elements that a loop or a dynamic block goes through.
#pragma once

#include "values/value_error.h"

namespace alloy {

class Elements {
 public:
  // Takes a list or an object. Null has no elements, so that an omitted argument needs no
  // condition.
  static Converted<Elements> of(const Value& collection) {
    Elements elements;
    if (collection.is_array()) elements.list_ = collection.as_array();
    elements.object_ = collection.to_object();
    if (elements.list_ || elements.object_ || collection.is_null()) return elements;
    return std::unexpected(ValueError::failed(
        collection, "should be array or object, got " + std::string(name_of(collection.type()))));
  }

  size_t size() const { return list_ ? list_->size() : object_ ? object_->size() : 0; }
  // Returns the index in a list, or the key in an object.
  Value key(size_t index) const {
    return list_ ? Value::integer(static_cast<int64_t>(index))
                 : Value::string(object_->members()[index].key);
  }
  Value value(size_t index) const {
    return list_ ? list_->at(index) : object_->members()[index].value;
  }

 private:
  ArrayPointer list_;
  ObjectPointer object_;
};

}  // namespace alloy
