package io.pekkoraft.internal.store.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.LogReplay;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Open;
import io.pekkoraft.internal.store.transfer.CheckpointService.RemoteCheckpoint;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests how a replica is copied from one node to another, on simulated disks and without Raft. */
@FullTier
class CopyTest {
  private static final int TABLES = 6;
  private static final int TABLE_BYTES = 300 << 10;
  private static final long ALL_BYTES = TABLES * TABLE_BYTES;

  private final Map<PeerId, SimulatedFiles> disks = new HashMap<>();

  /** The disk of the receiver fails after so many further writes. */
  private long writesLeft = Long.MAX_VALUE;

  private CopyRig rig = new CopyRig(Path.of("/"), this::disk);

  CopyTest() {
    rig.fill(TABLES, TABLE_BYTES);
  }

  private SimulatedFiles disk(PeerId node) {
    var isReceiver = node.value().equals("receiver");
    return disks.computeIfAbsent(
        node,
        absent ->
            isReceiver
                ? new SimulatedFiles(new Random(writesLeft), () -> writesLeft-- <= 0, () -> false)
                : new SimulatedFiles());
  }

  private void cutPower(CopyRig.Node node) {
    disk(node.peer).losePower();
    writesLeft = Long.MAX_VALUE;
    node.start();
  }

  private static Mutations delete(int key, Instant time) {
    var writeMarker = new Mutations.WriteMarker(1, 1, new ClockReading(time.toEpochMilli(), true));
    return Mutations.builder().delete(new byte[] {(byte) key}).writeMarker(writeMarker).build();
  }

  private RemoteCheckpoint openFirst(Checkpoint.Purpose purpose) {
    var request = new Open(CopyRig.GROUP, rig.first.peer, purpose, Optional.empty());
    return rig.receiver
        .service
        .open(request, TestNetwork.nodeOf(rig.first.peer), CheckpointService.Limit.NONE)
        .join();
  }

  @Test
  @DisplayName("a copy ends while writes outrun its rate, and has no vote in the scrub")
  void writesGoOn() {
    for (var key = 0; rig.receiver.lastBatch() == 0; key++) {
      assertThat(key).isLessThan(200);
      rig.commit(rig.put(key % 10, 60 << 10));
      rig.step();
    }
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.receiver.replica().stored().isCopy()).isTrue();
  }

  @Test
  @DisplayName("the files arrive at the rate, and no reader sees them before the last one")
  void rate() {
    rig.receiver.apply(rig.first.log.get(0));
    rig.copyHalf();
    assertThat(rig.receiver.lastBatch()).isOne();
    rig.stepUntil(() -> rig.receiver.lastBatch() > 1);
    assertThat(rig.time().toMillis()).isBetween(1600L, 2200L);
  }

  @Test
  @DisplayName("a copy keeps its source when another peer leads, also while that source restarts")
  void election() {
    rig.copyHalf();
    rig.leader = rig.second;
    rig.commit(rig.put(1, 10));
    rig.first.isReachable = false;
    rig.stepFor(DownloadTimeout.MIN.minusSeconds(1));
    cutPower(rig.first);
    rig.first.isReachable = true;
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.network.fileBytes()).isLessThan(ALL_BYTES + 2 * TABLE_BYTES);
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
  }

  @Test
  @DisplayName("a copy repeats a lost request as soon as the leader's offers arrive again")
  void partition() {
    rig.copyHalf();
    rig.first.swallowsRequests = true;
    rig.stepFor(Duration.ofSeconds(1));
    rig.idle(ReplyTimeout.SILENCE.multipliedBy(2));
    rig.first.swallowsRequests = false;
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
  }

  @Test
  @DisplayName("after a power cut of both sides, a copy finds its source and its files again")
  void restart() {
    rig.copyHalf();
    rig.commit(rig.put(1, 10));
    rig.leader = rig.second;
    cutPower(rig.first);
    cutPower(rig.receiver);
    rig.stepUntil(() -> rig.receiver.lastBatch() > 0);
    cutPower(rig.receiver);
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.network.fileBytes()).isLessThan(ALL_BYTES + 2 * TABLE_BYTES);
  }

  @Test
  @DisplayName("a copy whose source is lost reports that, and takes other files from the leader")
  void sourceIsLost() {
    rig.copyHalf();
    rig.first.isReachable = false;
    rig.stepFor(DownloadTimeout.MIN.plusSeconds(2));
    assertThat(rig.problem().orElseThrow()).contains("no connection to first");
    rig.leader = rig.second;
    rig.finish();
    assertThat(rig.network.checkpoints())
        .as("no file of equal name spoils the second")
        .isEqualTo(2);
  }

  @Test
  @DisplayName("a copy leaves a source that no longer gets the leader's batches")
  void sourceIsBehind() {
    rig.copyHalf();
    rig.leader = rig.second;
    rig.second.apply(rig.put(1, 10));
    rig.finish();
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
  }

  @Test
  @DisplayName("a copy leaves a source that is behind, even if requests to that source are lost")
  void sourceIsBehindAndLosesRequests() {
    rig.copyHalf();
    rig.leader = rig.second;
    rig.second.apply(rig.put(1, 10));
    rig.stepUntil(() -> rig.receiver.lastBatch() > 0);

    for (var loss = 0; loss < 4; loss++) {
      rig.stepFor(DownloadTimeout.MIN.dividedBy(2));
      rig.first.isReachable = false;
      rig.stepFor(CopyRig.TICK.multipliedBy(2));
      rig.first.isReachable = true;
    }

    assertThat(rig.network.checkpoints()).as("the leader has opened a checkpoint").isEqualTo(2);
    rig.finish();
  }

  @Test
  @DisplayName("a copy turns to the leader as soon as its source has been silent for 5 s")
  void sourceIsSilent() {
    rig.hasTimeouts = true;
    rig.copyHalf();
    rig.leader = rig.second;
    rig.first.swallowsRequests = true;
    var silentSince = rig.time();

    rig.stepUntil(() -> rig.network.checkpoints() == 2);

    assertThat(rig.time().minus(silentSince))
        .isBetween(DownloadTimeout.MIN, DownloadTimeout.MIN.plusSeconds(1));
    rig.finish();
  }

  @Test
  @DisplayName("a copy that has caught up needs no files for a newer snapshot")
  void newerSnapshot() {
    rig.stepUntil(() -> rig.receiver.lastBatch() > 0 && rig.progress().isEmpty());
    rig.idle(DownloadTimeout.MIN.minusSeconds(1));
    rig.commit(rig.put(1, 10));
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
  }

  @Test
  @DisplayName("a power cut at any write of a copy leaves the old or the new data, never less")
  void powerCuts() {
    var isComplete = false;
    for (var writes = 0; !isComplete; writes++) {
      disks.clear();
      writesLeft = Long.MAX_VALUE - writes; // Also the seed of the disk.
      rig = new CopyRig(Path.of("/"), this::disk);
      rig.commit(rig.put(9, 10));
      rig.receiver.apply(rig.first.log.get(0));
      rig.receiver.replica().flush();
      rig.receiver.log.clear(); // A snapshot now stands for it.
      var old = rig.receiver.digest();
      rig.fill(2, 100);
      writesLeft = writes;
      rig.stepUntil(() -> writesLeft < 0 || rig.time().toSeconds() > 1);
      isComplete = writesLeft >= 0;
      cutPower(rig.receiver);
      assertThat(rig.receiver.digest()).as("after %d writes", writes).isIn(old, rig.first.digest());
      rig.idle(CheckpointService.LEASE.plusSeconds(1)); // It may have forgotten its checkpoint.
      rig.commit(rig.put(1, 10));
      rig.finish();
    }
  }

  @Test
  @DisplayName("a bit that flips on the way costs one file, and does not harm the source")
  void flipOnTheWay() {
    rig.network.flipNextPiece();
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.first.store.quarantine().entries()).isEmpty();
  }

  @Test
  @DisplayName("a flipped bit in a table stops its source, and the next leader replaces that")
  void flipInSource() {
    var table =
        disk(rig.first.peer).allFiles().keySet().stream()
            .filter(file -> file.endsWith("4.sst"))
            .findFirst()
            .orElseThrow();
    disk(rig.first.peer).flipBit(table, 80_000);
    rig.stepUntil(() -> rig.first.replica().position().isEmpty());
    assertThat(rig.receiver.lastBatch()).isZero();
    rig.leader = rig.second;
    rig.finish();
    assertThat(rig.first.store.quarantine().entries()).hasSize(1);
  }

  @Test
  @DisplayName("a damaged table that only the checkpoint still has ends that, but not its replica")
  void flipInCheckpoint() {
    rig.stepUntil(() -> rig.network.checkpoints() > 0);
    rig.fill(2, 10); // The eighth flush compacts.
    var tables =
        disk(rig.first.peer).allFiles().keySet().stream()
            .filter(it -> it.endsWith("4.sst"))
            .toList();
    assertThat(tables).hasSize(1);
    disk(rig.first.peer).flipBit(tables.get(0), 80_000);
    rig.finish();
    assertThat(rig.network.checkpoints()).isEqualTo(2);
  }

  @Test
  @DisplayName("batches that don't continue the copy's history are never stored")
  void flipInBatches() {
    rig.copyHalf();
    rig.commit(rig.put(1, 10));
    rig.network.changeNext(
        RetainedBatches.Page.class,
        page -> new RetainedBatches.Page(List.of(rig.put(1, 10)), page.digest()));
    rig.finish();
  }

  @Test
  @DisplayName("a replica with another history gets files, although an older checkpoint exists")
  void otherHistory() {
    rig.copyHalf();
    rig.first.log.forEach(rig.receiver::apply);
    rig.receiver.apply(rig.put(1, 10));
    rig.commit(rig.put(2, 10));
    rig.commit(rig.put(3, 10));
    rig.finish();
  }

  @Test
  @DisplayName("a manifest that was damaged on its way is fetched again")
  void flipInManifest() {
    rig.network.changeNext(
        Checkpoint.class,
        it -> {
          var files = new ArrayList<>(it.files());
          files.set(0, new StoredFile(files.get(0).name(), files.get(0).size(), 1));
          return new Checkpoint(it.group(), it.peer(), it.id(), it.purpose(), it.replica(), files);
        });
    rig.finish();
  }

  @Test
  @DisplayName("a copy whose checkpoint is gone keeps the files that the next one has too")
  void checkpointIsGone() {
    rig.copyHalf();
    rig.first.replica().checkpointIds().forEach(rig.first.replica()::deleteCheckpoint);
    rig.commit(rig.put(1, 10));
    rig.finish();
    assertThat(rig.network.fileBytes()).isLessThan(ALL_BYTES + 2 * TABLE_BYTES);
  }

  @Test
  @DisplayName("a copy that an erasure has discarded takes a new checkpoint, with its deadline")
  void erasure() {
    var deleted = Instant.parse("2026-01-01T00:00:00Z");
    rig.copyHalf();
    rig.commit(delete(1, deleted));
    rig.receiver.replica().discardCopy();
    rig.finish();
    assertThat(rig.network.checkpoints()).isEqualTo(2);
    assertThat(rig.receiver.replica().pendingErasure().orElseThrow().since()).isEqualTo(deleted);
  }

  @Test
  @DisplayName("a replica that the log has brought further than the checkpoint does not go back")
  void logOvertakes() {
    rig.copyHalf();
    rig.commit(rig.put(1, 10));
    rig.first.log.forEach(rig.receiver::apply);
    for (var i = 0; i < 100; i++) {
      rig.step();
      assertThat(rig.receiver.lastBatch()).isEqualTo(TABLES + 1);
    }
    rig.finish();
    assertThat(rig.receiver.replica().stored().isCopy()).isFalse();
  }

  @Test
  @DisplayName("a copy takes nothing from a group with another id")
  void otherGroup() {
    new LogReplay(rig.receiver.store, CopyRig.GROUP, rig.receiver.peer, GroupId.of(8), List.of());
    rig.stepFor(Duration.ofSeconds(7));
    assertThat(rig.problem().orElseThrow()).contains("another group");
    assertThat(rig.network.fileBytes()).isZero();
  }

  @Test
  @DisplayName("a copy that lacks space says so, holds nothing on its source, and goes on later")
  void space() {
    rig.receiver.spareBytes = ALL_BYTES - 1;
    rig.stepFor(Duration.ofSeconds(7));
    assertThat(rig.problem().orElseThrow()).contains("the disk needs another", "min-free-space");
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.network.fileBytes()).isZero();
    rig.receiver.spareBytes = 2 * ALL_BYTES;
    rig.finish();
  }

  @Test
  @DisplayName("a copy that lacks space still says so after another copy has had its turn")
  void spaceAndTurns() {
    rig.receiver.spareBytes = ALL_BYTES - 1;
    rig.stepFor(Duration.ofSeconds(7));
    new LogReplay(rig.second.store, "h", rig.second.peer, CopyRig.ID, List.of(rig.put(1, 10)));
    new LogReplay(rig.receiver.store, "h", rig.receiver.peer, CopyRig.ID, List.of());
    var other = rig.receiver.store.replica("h", rig.receiver.peer);

    rig.receiver.copies.request(other, rig.second.peer, 1);
    rig.stepUntil(() -> other.stored().lastBatch() == 1);
    rig.stepFor(Duration.ofSeconds(7));

    assertThat(rig.problem())
        .hasValueSatisfying(it -> assertThat(it).contains("the disk needs another"));
  }

  @Test
  @DisplayName("a copy that lacks space goes on when deletions have made its source smaller")
  void sourceShrinks() {
    rig.receiver.spareBytes = ALL_BYTES - 1;
    rig.stepFor(Duration.ofSeconds(7));

    rig.commit(delete(1, Instant.EPOCH));
    rig.first.store.reclaimSpace();

    rig.idle(DownloadTimeout.MAX.minusSeconds(1));

    rig.finish();
  }

  @Test
  @DisplayName("a file that its source can't read ends the checkpoint, and not the copy")
  void unreadableFile() {
    rig.stepUntil(() -> rig.network.checkpoints() > 0);
    rig.fill(2, 10); // The eighth flush compacts.
    var files = disk(rig.first.peer);
    files.allFiles().keySet().stream().filter(it -> it.endsWith("4.sst")).forEach(files::delete);

    rig.finish();

    assertThat(rig.network.checkpoints()).isEqualTo(2);
  }

  @Test
  @DisplayName("a full disk ends a checkpoint only if that keeps many replaced files")
  void fullDisk() {
    var large = new byte[CheckpointLeases.MAX_REPLACED_BYTES];
    rig.first.apply(Mutations.builder().put(new byte[] {9}, large).delete(new byte[1]).build());
    var replica = rig.first.replica();
    openFirst(Checkpoint.Purpose.BACKUP);
    rig.first.spareBytes = -1;
    rig.idle(Duration.ofSeconds(1));
    assertThat(replica.checkpointIds()).as("while it shares its files").hasSize(1);

    rig.first.spareBytes = 0;
    rig.first.apply(delete(9, Instant.EPOCH));
    replica.beginErasure().orElseThrow().rewrite();
    rig.idle(Duration.ofSeconds(1));
    assertThat(replica.checkpointIds()).as("while the disk has space").hasSize(1);

    rig.first.spareBytes = -1;
    rig.idle(Duration.ofSeconds(1));
    assertThat(replica.checkpointIds()).isEmpty();
  }

  @Test
  @DisplayName("copies take turns, and one that stands still lets the next one begin")
  void turns() {
    new LogReplay(rig.second.store, "h", rig.second.peer, CopyRig.ID, List.of(rig.put(1, 10)));
    new LogReplay(rig.receiver.store, "h", rig.receiver.peer, CopyRig.ID, List.of());
    var other = rig.receiver.store.replica("h", rig.receiver.peer);
    rig.step();
    rig.receiver.copies.request(other, rig.second.peer, 1);
    rig.copyHalf();
    rig.first.isReachable = false;
    rig.stepFor(DownloadTimeout.MIN.minusSeconds(1));
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.receiver.copies.progressOf(other).orElseThrow().problem()).isEmpty();
    rig.stepUntil(() -> other.stored().lastBatch() == 1);
    rig.first.isReachable = true;
    rig.finish();
  }

  @Test
  @DisplayName("after a copy has stalled, a copy from another source gets the turn first")
  void turnPassesToOtherSource() {
    new LogReplay(rig.second.store, "i", rig.second.peer, CopyRig.ID, List.of(rig.put(1, 10)));
    new LogReplay(rig.receiver.store, "h", rig.receiver.peer, CopyRig.ID, List.of());
    new LogReplay(rig.receiver.store, "i", rig.receiver.peer, CopyRig.ID, List.of());
    var fromSameSource = rig.receiver.store.replica("h", rig.receiver.peer);
    var fromOtherSource = rig.receiver.store.replica("i", rig.receiver.peer);
    rig.hasTimeouts = true;
    rig.first.swallowsRequests = true;
    rig.step();
    rig.receiver.copies.request(fromSameSource, rig.first.peer, 1);
    rig.receiver.copies.request(fromOtherSource, rig.second.peer, 1);

    rig.stepUntil(() -> fromOtherSource.stored().lastBatch() == 1);

    assertThat(rig.time()).isBetween(DownloadTimeout.MIN, DownloadTimeout.MIN.plusSeconds(1));
  }

  @Test
  @DisplayName("an abandoned copy leaves nothing behind on any node, also after their restarts")
  void abandoned() {
    rig.copyHalf();
    rig.commit(rig.put(1, 10));
    cutPower(rig.first);
    cutPower(rig.receiver);
    rig.idle(CheckpointLeases.LONG.minusSeconds(1));
    assertThat(rig.first.replica().retainedBytes()).isPositive();
    assertThat(rig.receiver.replica().unfinishedCopy()).isPresent();
    rig.first.isReachable = false;
    rig.idle(Duration.ofSeconds(2));
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
    assertThat(rig.first.replica().retainedBytes()).isZero();
    assertThat(rig.receiver.replica().unfinishedCopy()).isEmpty();
  }

  @Test
  @DisplayName("a copy ends with its replica, and creates no file afterwards")
  void removed() {
    rig.copyHalf();
    rig.receiver.store.erase(CopyRig.GROUP, rig.receiver.peer);
    rig.stepFor(Duration.ofSeconds(1));
    assertThat(disk(rig.receiver.peer).listDirectories(rig.receiver.directory)).isEmpty();
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
  }

  @Test
  @DisplayName("a checkpoint stays while it is used, but not for long if its reply was lost")
  void leases() {
    var unused = openFirst(Checkpoint.Purpose.COPY);
    var used = openFirst(Checkpoint.Purpose.BACKUP);
    var file = used.manifest().files().get(0).name();
    for (var i = 0; i < 3; i++) {
      rig.idle(CheckpointService.LEASE.minusSeconds(1));
      used.reader(file).next().join();
    }
    assertThat(rig.first.replica().checkpointIds()).containsExactly(used.manifest().id());
    assertThatThrownBy(() -> unused.reader(file).next().join()).hasMessageContaining("no longer");
  }

  @Test
  @DisplayName("a shortened lease ends an idle checkpoint, but not one that is still being read")
  void shortenedLease() {
    var idle = openFirst(Checkpoint.Purpose.COPY);
    var used = openFirst(Checkpoint.Purpose.COPY);
    idle.renew();

    for (var i = 0; i < 3; i++) {
      used.renew();
      rig.first.service.shortenLease(idle.manifest(), Duration.ofSeconds(10));
      rig.first.service.shortenLease(used.manifest(), Duration.ofSeconds(10));
      rig.idle(Duration.ofSeconds(9));
    }

    assertThat(rig.first.replica().checkpointIds()).containsExactly(used.manifest().id());
  }

  @Test
  @DisplayName("a checkpoint whose later batches are not retained ends, instead of looking idle")
  void notRetained() {
    var checkpoint = openFirst(Checkpoint.Purpose.COPY);
    var earlier = new BatchPosition(CopyRig.ID.value(), 1, 0);
    assertThatThrownBy(() -> checkpoint.batchesAfter(earlier, 100).join())
        .hasMessageContaining("not retained");
    assertThat(rig.first.replica().checkpointIds()).isEmpty();
  }

  @Test
  @DisplayName("a very large batch travels alone")
  void largeBatch() {
    var checkpoint = openFirst(Checkpoint.Purpose.COPY);
    var batches = List.of(rig.put(1, 10), rig.put(2, 10), rig.put(3, 1000));
    batches.forEach(rig::commit);
    var start = checkpoint.manifest().position();
    var page = checkpoint.batchesAfter(start, 100).join();
    assertThat(page.batches()).isEqualTo(batches.subList(0, 2));
    assertThat(checkpoint.batchesAfter(start.after(page.batches()), 100).join().batches())
        .containsExactly(batches.get(2));
  }
}
