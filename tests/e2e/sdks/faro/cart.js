// The source of an exception. Only the source map knows that this file exists.
export function checkOut(items) {
  if (items.length === 0) {
    throw new RangeError("the cart is empty");
  }
  return items.length;
}
