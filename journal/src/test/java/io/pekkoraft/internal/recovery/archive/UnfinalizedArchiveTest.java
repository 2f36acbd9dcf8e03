package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination;
import io.pekkoraft.internal.store.schema.EntityCopy;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the erasure records in an archive whose format version 0.4.0 can still read. That version
 * ignores the records, so its replicas would differ from replicas that repeat the erasures.
 */
@FullTier
class UnfinalizedArchiveTest extends StandbyFixture {
  UnfinalizedArchiveTest() {
    cluster.format = FormatVersions.OF_0_5_0 - 1;
  }

  /** Records an erasure that completes after the end of the archive. */
  private void recordErasure() {
    var offset = catalog().end().offset() + 1;
    var entity = new ErasedEntity(ErasedEntity.hashOf(ID), offset, events + 1);
    new ErasureRecords(archive).add(new ErasureRecord(Optional.of(entity), offset, List.of()));
  }

  private List<Boolean> whoHasEntity() {
    assertThat(nodes).allMatch(it -> it.hasEnded);
    return nodes.stream()
        .map(node -> node.read(it -> new EntityCopy(ID, 1 << 20).addFrom(it).exists()))
        .map(groups -> groups.contains(true))
        .toList();
  }

  @Test
  @DisplayName("a restore by one command repeats an erasure")
  void oneCommand() {
    end = Optional.of(RestorePoint.at(writeAndArchive()));
    recordErasure();
    start(1);
    workAfterMinute();

    assertThat(whoHasEntity()).containsExactly(false);
  }

  @Test
  @DisplayName("a restore by several commands is refused until the upgrade is finalized")
  void severalCommands() {
    end = Optional.of(RestorePoint.at(writeAndArchive()));
    recordErasure();

    assertThatThrownBy(() -> start(2)).hasMessageContainingAll("not finalized", "without --nodes");

    cluster.format = FormatVersions.OF_0_5_0;
    cluster.step(ModelCluster.SETTINGS.interval());
    workAfterMinute();
    workAfterMinute();
    assertThat(whoHasEntity()).containsExactly(false, false);
  }

  @Test
  @DisplayName("a forced promotion repeats no erasure, and says so")
  void forcedPromotion() {
    writeAndArchive();
    start(2);
    recordErasure();

    assertThat(promote(/* isForced= */ true).warnings())
        .contains(StandbyCoordination.REPEAT_ERASURES);
    assertThat(whoHasEntity()).containsExactly(true, true);
  }
}
