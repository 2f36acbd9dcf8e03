package io.pekkoraft.internal.projection.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RowShapeTest {
  record Address(String city) {}

  record LongAddress(String city, String street) {}

  record Customer(long orders, List<Address> addresses) {}

  record Renamed(List<Address> addresses, long orders) {
    static final int CONSTANT = 1;
  }

  record WithPhone(long orders, List<Address> addresses, String phone) {}

  record WithStreet(long orders, List<LongAddress> addresses) {}

  record WithOtherType(double orders, List<Address> addresses) {}

  sealed interface Tree {
    record Fork(Tree left, Tree right) implements Tree {}
  }

  sealed interface NamedTree {
    record Fork(NamedTree left, NamedTree right, String name) implements NamedTree {}
  }

  @Test
  @DisplayName("each field counts, also in a nested class or a subclass")
  void changes() {
    assertThat(
            Stream.of(
                    Customer.class,
                    WithPhone.class,
                    WithStreet.class,
                    WithOtherType.class,
                    Tree.class,
                    NamedTree.class)
                .map(RowShape::of))
        .doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("the name of the class, its constants and the order of its fields do not count")
  void harmlessChanges() {
    assertThat(RowShape.of(Renamed.class)).isEqualTo(RowShape.of(Customer.class));
  }

  @Test
  @DisplayName("the hash stays as stores have it")
  void format() {
    assertThat(RowShape.of(Customer.class)).isEqualTo("242caed7-c6b6-317d-b727-d3b55bf06fb6");
  }
}
