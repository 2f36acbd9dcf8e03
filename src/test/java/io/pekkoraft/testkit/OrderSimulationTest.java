package io.pekkoraft.testkit;

import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class OrderSimulationTest {
  @Test
  @DisplayName("with jumping clocks, all readers see one order, and one node's writes keep theirs")
  void skewedClocks() {
    LongStream.rangeClosed(1, Seeds.count(1)).forEach(OrderStories::skewedClocks);
  }

  @Test
  @DisplayName("with one clock, no order precedes its customer, whichever nodes write them")
  void oneClock() {
    LongStream.rangeClosed(1, Seeds.count(1)).forEach(OrderStories::oneClock);
  }

  @Test
  @DisplayName("with one group and jumping clocks, all readers see one order")
  void oneGroup() {
    LongStream.rangeClosed(1, Seeds.count(1)).forEach(OrderStories::oneGroup);
  }
}
