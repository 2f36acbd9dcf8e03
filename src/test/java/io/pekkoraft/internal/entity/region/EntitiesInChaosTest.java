package io.pekkoraft.internal.entity.region;

import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.EntityRegroupingStories;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class EntitiesInChaosTest {
  private static final int SEEDS = Seeds.count(4);
  private static final long FIRST_SEED = Long.getLong("sim.from", 1);

  private static LongStream seeds() {
    var singleSeed = Long.getLong("sim.seed");
    return singleSeed == null
        ? LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
        : LongStream.of(singleSeed);
  }

  @Test
  @DisplayName(
      "under random faults, entities are linearizable, handle each sender's commands in order, and"
          + " recover")
  void underFaults() {
    var seconds = 0.0;
    for (var seed : seeds().toArray()) {
      seconds += EntityStories.chaos(seed).virtualSeconds();
      if (seed % 100 == 0) {
        System.out.printf("Seed %d: %.2f virtual hours so far%n", seed, seconds / 3600);
      }
    }
    System.out.printf(
        "Entity chaos: %d seeds with 10 s of faults each, %.2f virtual hours in all%n",
        seeds().count(), seconds / 3600);
  }

  @Test
  @DisplayName(
      "during leadership transfers, each command gets a reply, and each sender's commands are"
          + " handled in order")
  void duringTransfers() {
    seeds().forEach(EntityStories::transfer);
  }

  @Test
  @DisplayName("while groups split and merge, each command is handled soon, once, and in order")
  void duringRegroupings() {
    seeds().limit(Seeds.count(1)).forEach(EntityRegroupingStories::withoutFaults);
  }

  @Test
  @DisplayName(
      "with a fault at each switch, entities are linearizable, and keep each sender's order")
  void faultsDuringRegroupings() {
    seeds().limit(Seeds.count(1)).forEach(EntityRegroupingStories::withFaults);
  }
}
