package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.EntityCopy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class ArchiveRulesTest extends ArchiveFixture {
  ArchiveRulesTest() {
    super(1);
  }

  @Test
  @DisplayName(
      "while nothing is written, the instant advances, the backlog empties, and no group needs a"
          + " quorum unless its end is in doubt")
  void idle() {
    writeAndArchive();
    var now = Offsets.at(EpochMicros.of(cluster.now()));
    cluster.archiver().watermark(now).join(); // A reader's ceilings.
    cluster.archiver().rounds();
    var quorumRequests = cluster.quorumRequests;

    assertThat(cluster.catchUp()).isEqualTo(cluster.now());
    assertThat(eventsAt(cluster.now())).isOne();
    assertThat(cluster.quorumRequests).isEqualTo(quorumRequests);
    assertThat(cluster.trimmedTo())
        .isEqualTo(cluster.groups().stream().map(it -> (long) it.log().size()).toList());
    assertThatThrownBy(() -> eventsAt(cluster.now().plusMillis(1)))
        .hasMessageContaining("not archived yet");

    cluster.isConfirmed = false;
    cluster.catchUp();
    assertThat(cluster.quorumRequests).isGreaterThan(quorumRequests);
  }

  @Test
  @DisplayName(
      "after a lost backlog the instant stands still until a new base is complete, and the gap is"
          + " refused")
  void lostBacklog() {
    var before = writeAndArchive();
    write();
    cluster.dropBacklog();
    for (var round = 0; round < UploadPlanner.MISSING_BATCH_ROUNDS + 2; round++) {
      cluster.pass(Duration.ofSeconds(1));
      cluster.archiver().rounds();
      assertThat(status().newest()).contains(before);
    }
    assertThatThrownBy(() -> eventsAt(RestorePoint.newest()))
        .hasMessageContaining("no complete base");

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(eventsAt(before)).isOne();
    assertThat(verify()).hasSize(2);
    assertThatThrownBy(() -> eventsAt(before.plusMillis(500))).hasMessageContaining("has a gap");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "flipped", "cut"})
  @DisplayName("any damaged object is an error, whose last good instant can be restored")
  void damage(String kind) {
    IntStream.range(0, 4).forEach(round -> writeAndArchive());
    var kept = new TreeSet<Integer>();
    var names = store.named("generation-");
    // The first segment precedes the base. Only the cluster would miss the last.
    for (var name : names.subList(0, names.size() - (kind.equals("missing") ? 1 : 0))) {
      if (name.endsWith("segment-1")) {
        continue;
      }
      var sound = store.objects.remove(name);
      var length = kind.equals("cut") ? sound.length / 2 : sound.length;
      var bytes = Arrays.copyOf(sound, Math.max(1, length)); // A file of batches may be empty.
      bytes[bytes.length / 2] ^= 1;
      if (!kind.equals("missing")) {
        store.objects.put(name, bytes);
      }

      assertThatThrownBy(this::verify).as(name).isInstanceOf(BackupException.class);
      assertThatThrownBy(() -> cluster.restore(RestorePoint.newest()))
          .as(name)
          .isInstanceOfSatisfying(
              BackupException.class,
              error ->
                  Pattern.compile("damage is (\\S+Z)")
                      .matcher(error.getMessage())
                      .results()
                      .forEach(it -> kept.add(eventsAt(Instant.parse(it.group(1))))));
      store.objects.put(name, sound);
    }

    assertThat(kept).containsExactly(1, 2, 3, 4);
  }

  @Test
  @DisplayName("the archive waits for a replica that does not answer before it leaves a gap")
  void silentReplica() {
    writeAndArchive();
    write();
    cluster.dropBacklog();
    cluster.doAllAnswer = false;
    cluster.work();
    assertThat(catalog().inventory().gaps()).isEmpty();

    cluster.runFor(UploadPlanner.SILENT_REPLICA_TIMEOUT);
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 200})
  @DisplayName("a segment that is cut short later is reported, and leads to a new base")
  void shortened(int size) {
    writeAndArchive();
    writeAndArchive();
    cluster.runFor(size == 0 ? Duration.ZERO : MissingObjectCheck.INTERVAL);
    store.objects.compute(lastSegmentWithWrite(), (name, bytes) -> Arrays.copyOf(bytes, size));
    cluster.runFor(MissingObjectCheck.INTERVAL);

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(status().warnings()).hasSize(1);
  }

  @Test
  @DisplayName("a base whose file is missing is not offered, until the file returns")
  void baseReturns() {
    var first = writeAndArchive();
    var name = store.named(".sst").get(0);
    var content = store.objects.remove(name);
    cluster.runFor(MissingObjectCheck.INTERVAL);
    assertThat(eventsAt(cluster.catchUp())).isOne();
    assertThat(verify()).noneMatch(it -> it.contains(first));

    store.objects.put(name, content);
    assertThat(eventsAt(first)).isOne();
    cluster.runFor(MissingObjectCheck.INTERVAL.plusMinutes(1));
    assertThat(catalog().ranges()).anyMatch(it -> it.contains(first));
  }

  @Test
  @DisplayName(
      "the grace time begins when a time leaves the list, however long the check before took")
  void graceAfterSlowCheck() {
    nearExpiry();
    var old = store.named("generation-1/");
    during(
        "Withdrawal",
        () -> {
          for (var minute = 0; minute < 16; minute++) {
            cluster.pass(Duration.ofMinutes(1));
            cluster.archiver().rounds();
          }
        });
    cluster.runFor(Duration.ofMinutes(12));

    assertThat(catalog().inventory().expired().below()).isEqualTo(2);
    assertThat(store.objects).containsKeys(old.toArray(String[]::new));
  }

  @Test
  @DisplayName(
      "a restore requests several segments at a time, and still reads large ones and reports"
          + " damage")
  void readAhead() {
    writeAndArchive();
    cluster.run(new SaveState("S|1", TestEvents.state(1, 1, 2 << 20)));
    writeAndArchive();
    writeAndArchive();
    var reader = Thread.currentThread();
    store.readAhead = 4;
    var requests = new CountDownLatch(store.readAhead);
    var areAllOpen = new CompletableFuture<Boolean>().completeOnTimeout(false, 1, TimeUnit.MINUTES);
    store.hook =
        () -> {
          if (Thread.currentThread() != reader) {
            requests.countDown();
            if (requests.getCount() == 0) {
              areAllOpen.complete(true);
            }
            areAllOpen.join();
          }
        };

    assertThat(cluster.restore(RestorePoint.newest()))
        .map(ModelCluster::content)
        .isEqualTo(cluster.data().stream().map(ModelCluster::content).toList());
    assertThat(areAllOpen).isCompletedWithValue(true);

    var bytes = store.objects.get(lastSegmentWithWrite());
    bytes[bytes.length - 6] ^= 1;
    assertThatThrownBy(this::verify).hasMessageContainingAll("checksum", "last good instant");
  }

  @Test
  @DisplayName("a lost generation marker hides no segment")
  void lostMarker() {
    writeAndArchive();
    cluster.restartAfter(Duration.ZERO);
    writeAndArchive();
    store.delete("claims/2");
    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(2);

    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("a missing segment is reported, and leads to a new base; its return closes the gap")
  void heals() {
    writeAndArchive();
    var lost = writeAndArchive();
    var name = lastSegmentWithWrite();
    var content = store.objects.remove(name);
    cluster.runFor(MissingObjectCheck.INTERVAL);

    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
    assertThat(status().warnings()).singleElement().asString().contains(name + " is missing");
    assertThat(verify()).hasSize(2).noneMatch(it -> it.contains(lost));

    store.objects.put(name, content);
    assertThat(eventsAt(lost)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {100, 200})
  @DisplayName("the segment of another cluster, or of a copy of this one, is not applied")
  void foreign(long id) {
    var elsewhere = new MemoryStore();
    var twin = new ModelCluster(id, elsewhere, 1);
    for (var number = 1; number <= 2; number++) {
      writeAndArchive();
      twin.run(TestEvents.append("B|1", number, number));
      twin.catchUp();
    }
    var name = lastSegmentWithWrite();
    store.objects.put(name, elsewhere.objects.get(name));

    assertThatThrownBy(this::verify)
        .hasMessageContainingAll("does not continue", "last good instant");
  }

  @Test
  @DisplayName("only a peer that has applied its whole, intact log confirms where its group ends")
  void confirmation() {
    var recovering = RaftStatusValue.recovering(PeerId.of("p1"), "group");
    var follower = recovering.withRole(RaftStatus.Role.FOLLOWER);
    var newLeader = recovering.withRole(RaftStatus.Role.LEADER).withLastIndex(LogIndex.of(2));

    assertThat(
            Stream.of(
                recovering, follower, newLeader, follower.withDataLoss(Optional.of("its log"))))
        .filteredOn(RunningCluster::hasAppliedItsLog)
        .containsExactly(follower);
  }

  @Test
  @DisplayName(
      "retention keeps each instant of its time, and deletes nothing for a base that is damaged")
  void retention() {
    var times = new ArrayList<Instant>();
    for (var hour = 0; hour < 6; hour++) {
      times.add(writeAndArchive());
      cluster.runFor(Duration.ofMinutes(65));
      assertThat(eventsAt(times.get(Math.max(0, hour - 1)))).isEqualTo(Math.max(1, hour));
    }
    assertThat(verify()).hasSize(1);
    assertThat(store.named("checksums")).hasSize(4);
    assertThat(eventsAt(cluster.now().minus(Duration.ofHours(3)))).isEqualTo(4);

    var secondBase = store.named("checksums").get(1).replace("checksums", "");
    var table = store.named(".sst").stream().filter(it -> it.startsWith(secondBase)).findFirst();
    store.objects.get(table.orElseThrow())[5] ^= 1;
    cluster.runFor(Duration.ofMinutes(60));
    assertThat(eventsAt(times.get(3))).isEqualTo(4);
    assertThat(status().warnings()).singleElement().asString().contains("does not match");
  }

  /** Returns shortly before the first base expires. */
  private Instant nearExpiry() {
    var first = writeAndArchive();
    cluster.runFor(Duration.ofMinutes(235));
    return first;
  }

  @Test
  @DisplayName("a verification that expiry overtakes succeeds")
  void verifyDuringExpiry() {
    var first = nearExpiry();
    var once = new AtomicBoolean();

    var ranges =
        cluster
            .archive
            .planner()
            .verify(progress -> {
              if (!once.getAndSet(true)) {
                cluster.runFor(Duration.ofMinutes(30));
              }
            });

    assertThat(ranges).singleElement().matches(it -> it.first().isAfter(first));
  }

  @Test
  @DisplayName("a restore that has begun gets a grace time, and after that names the retention")
  void restoreDuringExpiry() {
    var point = RestorePoint.at(nearExpiry());
    var quick = cluster.archive.planner().to(point);
    var slow = cluster.archive.planner().to(point);
    cluster.runFor(Duration.ofMinutes(15));
    assertThatThrownBy(() -> eventsAt(point)).hasMessageContaining("retention");
    assertThat(ModelCluster.orderOf(ModelCluster.restore(quick))).hasSize(1);

    cluster.runFor(Duration.ofMinutes(15));
    assertThatThrownBy(() -> ModelCluster.restore(slow))
        .hasMessageContaining("has passed the retention")
        .hasMessageNotContaining("damaged");
  }

  @Test
  @DisplayName("the search for the end passes missing objects, with few requests")
  void search() {
    for (var last : List.of(0L, 1L, 2L, 7L, 1000L, 17_280L)) {
      var questions = new AtomicInteger();
      LongPredicate exists =
          it -> questions.incrementAndGet() > 0 && it <= last && (it == last || it % 1024 != 3);

      assertThat(NewestSegment.lastExisting(exists, 0)).isEqualTo(last);
      assertThat(questions).hasValueLessThan(100);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3})
  @DisplayName(
      "a deleted entity is put back once, with its events, snapshot and state, and an actor with"
          + " the empty state can't write on it")
  void undelete(int deletedTo) {
    writeAndArchive();
    cluster.run(TestEvents.append(ID, 2, 3));
    var snapshot = TestEvents.snapshot(Math.max(2, deletedTo), 100_000);
    var state = TestEvents.state(1, 5, 70_000);
    cluster.run(new SaveSnapshot(ID, snapshot));
    cluster.run(new SaveState(ID, state));
    cluster.run(new DeleteEvents(ID, deletedTo));
    var history = cluster.run(TestEvents.replay(ID, 1));
    var before = cluster.catchUp();
    cluster.pass(Duration.ofMillis(1));
    long tombstone = cluster.run(new DeleteEntity(ID, 3));
    var after = cluster.catchUp();
    assertThatThrownBy(() -> copyAt(after, 1 << 20)).hasMessageContaining("has no entity");
    assertThatThrownBy(() -> copyAt(before, 100_000)).hasMessageContaining("spare directory");
    var copy = copyAt(before, 1 << 20);
    assertThat(copy.events(1, 9)).isEqualTo(history);

    cluster.run(copy.undelete(tombstone));

    var back = cluster.run(TestEvents.replay(ID, 1));
    assertThat(back.events())
        .map(it -> it.withSequenceNr(it.sequenceNr() - tombstone))
        .isEqualTo(history.events());
    assertThat(back.highestSequenceNr()).isEqualTo(tombstone + 3);
    assertThat(cluster.run(new LoadSnapshot(ID, SnapshotCriteria.ALL)))
        .contains(
            new SnapshotRecord(
                tombstone + snapshot.sequenceNr(), snapshot.timestamp(), snapshot.payload()));
    assertThat(cluster.run(new LoadState(ID)).orElseThrow().payload()).isEqualTo(state.payload());
    assertThatThrownBy(() -> cluster.run(copy.undelete(tombstone + 3)))
        .hasMessageContaining("exists");
    var stale = new Append(ID, tombstone, List.of(TestEvents.event(tombstone + 1, "empty", 1)));
    assertThatThrownBy(() -> cluster.run(stale)).hasCauseInstanceOf(SequenceConflict.class);
    cluster.catchUp();
    assertThat(cluster.restore(RestorePoint.newest()))
        .map(ModelCluster::content)
        .isEqualTo(cluster.data().stream().map(ModelCluster::content).toList());
  }

  private EntityCopy copyAt(Instant time, long maxBytes) {
    return cluster.scratchRestore().entity(cluster.archive.planner(), ID, time, maxBytes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3://",
        "s3:/b",
        "gs://b/p",
        "s3:b/p",
        " s3://b/p",
        "s3://b/p\n",
        "s3://key:secret@b/p",
        "s3://b?password=secret",
        "s3://b?encryption=AES256&kms-key=k"
      })
  @DisplayName("an invalid location is refused, and not repeated")
  void invalidLocation(String location) {
    assertThatThrownBy(() -> Archive.at(location))
        .hasMessageContaining("s3://BUCKET/PREFIX")
        .hasMessageNotContaining("secret");
  }
}
