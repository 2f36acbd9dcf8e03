package io.pekkoraft.bench.load;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The content of a command with nested records, strings, an enum and a list. */
public record Order(long id, Customer customer, Shipping shipping, List<Line> lines) {
  public record Customer(String name, Address address) {}

  public record Address(String street, String city, int postalCode) {}

  public record Line(String product, int quantity, long cents) {}

  public enum Shipping {
    STANDARD,
    EXPRESS
  }

  public static Order random() {
    var id = ThreadLocalRandom.current().nextLong(1L << 40);
    return new Order(
        id,
        new Customer("Example Stationery", new Address("12 Harbor Street", "Springfield", 40_213)),
        id % 4 == 0 ? Shipping.EXPRESS : Shipping.STANDARD,
        List.of(
            new Line("notebook-a5", 3, id % 900),
            new Line("pencil-hb", 12, id % 80),
            new Line("ruler-30", 1, id % 300)));
  }
}
