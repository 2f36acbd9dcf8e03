package io.pekkoraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link Interleavings} finds a race. Lincheck switches threads only in classes that it
 * could instrument, so all model-checked tests would pass if it could not read our class files.
 */
@ModelChecked
class InterleavingsLincheckTest {
  private static final class UnsafeCounter {
    int value;

    void increment() {
      value++;
    }
  }

  @Test
  @DisplayName("the model checker finds a lost update")
  void findsLostUpdate() {
    var failure =
        assertThrows(
            AssertionError.class,
            () ->
                Interleavings.check(
                    100,
                    threads -> {
                      var counter = new UnsafeCounter();
                      threads.run(counter::increment, counter::increment);
                      assertEquals(2, counter.value, "lost update");
                    }));

    assertTrue(failure.getMessage().contains("lost update"), failure.getMessage());
  }
}
