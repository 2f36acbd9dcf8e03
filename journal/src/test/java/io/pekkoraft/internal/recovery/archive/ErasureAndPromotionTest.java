package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a promotion either learns of an erasure or makes the erasure fail, even if the erasing
 * node has missed {@code ctl close} and caches absent names.
 */
@FullTier
class ErasureAndPromotionTest extends StandbyFixture {
  private final ErasureRecords records = new ErasureRecords(archive);

  @BeforeEach
  void startStandby() {
    start(1);
  }

  private boolean erase() {
    return store.on(
        "node",
        () -> {
          var reports = cluster.members.stream().flatMap(it -> it.archiver.report().stream());
          OperatorNotes.addErasure(
              archive, OperatorNotes.newestConfirmed(archive, reports.toList()));
          records.add(new ErasureRecord(Optional.empty(), catalog().end().offset(), List.of()));
          return true;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("an erasure fails after a promotion that its node does not see yet")
  void missedPromotion(boolean isForced) {
    erase();
    if (!isForced) {
      stopCluster();
    }
    promote(isForced);
    store.on(
        "restore",
        () -> {
          records.confirmAllVisible();
          return true;
        });

    assertThat(store.on("node", stops()::promotion)).isEmpty();
    assertThatThrownBy(this::erase).hasMessageContaining("on the promoted cluster");
    assertThatThrownBy(this::erase).hasMessageContaining("on the promoted cluster");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("erasures work again after `ctl open --force`, even if the fence was lost")
  void abandonedPromotion(boolean losesFence) {
    promote(/* isForced= */ true);
    if (losesFence) {
      store.objects.remove("promoted");
    }
    openByForce();

    erase();

    assertThat(records.after(0)).hasSize(1);
  }

  @Test
  @DisplayName("a promotion that can't close the records removes all deleted data from the files")
  void recordsStayOpen() {
    stopCluster();
    store.hook =
        () -> {
          if (isIn("closeFor")) {
            throw store.failure("", new IOException("away"));
          }
        };

    assertThat(promote(/* isForced= */ false).erasure()).contains(Long.MAX_VALUE);
  }

  @Test
  @DisplayName("no note is written while the newest segment is unknown")
  void unknownSegment() {
    assertThatThrownBy(
            () -> store.on("node", () -> OperatorNotes.newestConfirmed(archive, List.of())))
        .hasMessageContaining("newest segment");
  }

  @Test
  @DisplayName("a note covers a segment that the node's search does not find yet")
  void missedSegment() {
    store.isListed = _ -> false;
    erase();
    writeSegment();
    erase();
    stopCluster();

    assertThat(promote(/* isForced= */ false).erasure()).contains(catalog().end().segment());
  }
}
