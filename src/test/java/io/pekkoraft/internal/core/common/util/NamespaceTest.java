package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NamespaceTest {
  @Test
  @DisplayName("a qualified name keeps its namespace, its local name and Pekko's slice")
  void roundTrip() {
    for (var namespace : List.of(Namespace.DEFAULT, Namespace.named("b"))) {
      for (var local : List.of("", "Cart|1", "@", "@:", "@ann", "@b:Cart|1", "@:@b:", "@T|a:b")) {
        var qualified = namespace.qualify(local);

        assertThat(Namespace.of(qualified)).isEqualTo(namespace);
        assertThat(Namespace.local(qualified)).isEqualTo(local);
        assertThat(Slices.sliceOf(qualified)).isEqualTo(Math.abs(local.hashCode() % 1024));
      }
    }
    assertThat(Namespace.DEFAULT.qualify("Cart|1")).isEqualTo("Cart|1");
  }
}
