// A program for Java's profilers that computes, allocates and waits for a lock. It prints "open"
// when it has started, and ends after ten minutes.
public class Shop {
  static final Object till = new Object();
  static volatile long sum;
  static volatile byte[] block;

  static void crunchNumbers() {
    long total = sum;
    for (int i = 0; i < 5_000_000; i++) total = total * 31 + i;
    sum = total;
  }

  static void allocateBlocks() {
    for (int i = 0; i < 100; i++) block = new byte[10_000];
  }

  static void waitForTill() {
    synchronized (till) {
      block = null;
    }
  }

  static void occupyTill() {
    synchronized (till) {
      pause(100);
    }
  }

  static void pause(long milliseconds) {
    try {
      Thread.sleep(milliseconds);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  static void repeat(String name, Runnable work) {
    long end = System.nanoTime() + 600_000_000_000L;
    new Thread(() -> {
      while (System.nanoTime() < end) {
        work.run();
        pause(30);
      }
    }, name).start();
  }

  public static void main(String[] arguments) {
    repeat("accountant", Shop::crunchNumbers);
    repeat("buyer", Shop::allocateBlocks);
    repeat("cashier", Shop::occupyTill);
    repeat("customer", Shop::waitForTill);
    System.out.println("open");
  }
}
