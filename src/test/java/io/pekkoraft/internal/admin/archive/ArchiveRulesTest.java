package io.pekkoraft.internal.admin.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.backup.BackupException;
import io.pekkoraft.backup.RestorableRange;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.schema.EntityCopy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiveRulesTest {
  private static final String ID = "A|1";

  private final MemoryStore store = new MemoryStore();
  private final ModelCluster cluster = new ModelCluster(100, store);
  private final ModelCluster.Member member = cluster.new Member();
  private int events;

  /** Returns an instant after the write. */
  private Instant writeAndArchive() {
    events++;
    cluster.run(TestEvents.append(ID, events, events));
    return member.catchUp();
  }

  private int eventsAt(Instant time) {
    return ArchiveChaosTest.orderOf(cluster.restore(Optional.of(time))).size();
  }

  private List<RestorableRange> verify() {
    return cluster.archive.catalog().verify(progress -> {});
  }

  @Test
  @DisplayName(
      "while nothing is written, the instant advances, the backlog empties, and no group wakes"
          + " unless its end is in doubt")
  void idle() {
    writeAndArchive();
    cluster.settle(Instants.offsetAt(cluster.instant().plusSeconds(1))); // A reader's ceilings.
    member.rounds();
    var wakings = cluster.wakings;

    assertThat(member.catchUp()).isEqualTo(cluster.instant());
    assertThat(eventsAt(cluster.instant())).isOne();
    assertThat(cluster.wakings).isEqualTo(wakings);
    assertThat(cluster.released)
        .containsExactly(cluster.groups.stream().mapToLong(it -> it.log().size()).toArray());
    assertThatThrownBy(() -> eventsAt(cluster.instant().plusMillis(1)))
        .hasMessageContaining("can't restore");

    cluster.isConfirmed = false;
    member.catchUp();
    assertThat(cluster.wakings).isGreaterThan(wakings);
  }

  @Test
  @DisplayName(
      "after a lost backlog the instant stands still until a new base is complete, and the gap is"
          + " refused")
  void lostBacklog() {
    var before = writeAndArchive();
    cluster.run(TestEvents.append("A|2", 1, 1));
    cluster.dropBacklog();
    for (var round = 0; round < 3; round++) {
      cluster.pass(Duration.ofSeconds(1));
      member.rounds();
      assertThat(member.archiver.newest()).contains(before);
    }
    assertThatThrownBy(() -> cluster.restore(Optional.empty()))
        .hasMessageContaining("no complete base");

    assertThat(eventsAt(member.catchUp())).isEqualTo(2);
    assertThat(eventsAt(before)).isOne();
    assertThat(verify()).hasSize(2);
    assertThatThrownBy(() -> eventsAt(before.plusMillis(500)))
        .hasMessageContaining("can't restore");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "flipped", "cut"})
  @DisplayName("any damaged object is an error, whose last good instant can be restored")
  void damage(String kind) {
    IntStream.range(0, 4).forEach(round -> writeAndArchive());
    var kept = new ArrayList<Integer>();
    for (var name :
        Stream.concat(store.named("chain-").stream(), Stream.of(Archive.HEAD)).toList()) {
      var sound = store.objects.remove(name);
      var bytes = Arrays.copyOf(sound, kind.equals("cut") ? sound.length / 2 : sound.length);
      bytes[bytes.length / 2] ^= 1;
      if (!kind.equals("missing")) {
        store.objects.put(name, bytes);
      }

      assertThatThrownBy(this::verify).as(name).isInstanceOf(BackupException.class);
      assertThatThrownBy(() -> cluster.restore(Optional.empty()))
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
  @DisplayName("a lost head leaves no gap, and an emptied archive gets a new base at once")
  void lostHead() {
    writeAndArchive();
    store.delete(Archive.HEAD);
    writeAndArchive();
    assertThat(verify()).hasSize(1);

    store.objects.clear();
    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
  }

  @Test
  @DisplayName("a missing segment leads to a new base")
  void heals() {
    writeAndArchive();
    writeAndArchive();
    store.delete(store.named("segments").get(1));
    cluster.pass(BaseBackups.LISTING_INTERVAL);

    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(longs = {100, 200})
  @DisplayName(
      "another cluster, or a copy of this one, writes nothing here, and its segment is not applied")
  void foreign(long id) {
    var elsewhere = new MemoryStore();
    var twin = new ModelCluster(id, elsewhere);
    var itsMember = twin.new Member();
    var intruder = new ModelCluster(id, store);
    for (var number = 1; number <= 2; number++) {
      writeAndArchive();
      twin.run(TestEvents.append("B|1", number, number));
      itsMember.catchUp();
    }
    var before = new TreeMap<>(store.objects);

    var refused = intruder.new Member();
    assertThatThrownBy(refused::catchUp).hasMessageContaining("belongs to another cluster");
    refused.maintain();
    assertThat(refused.archiver.newest()).isEmpty();
    assertThat(store.objects).isEqualTo(before);

    store.delete(store.named("segments").get(1));
    var planted = elsewhere.named("segments").get(1);
    store.put(planted, elsewhere.objects.get(planted));
    assertThatThrownBy(this::verify)
        .hasMessageContainingAll("belongs to another cluster", "last good instant");
  }

  @Test
  @DisplayName(
      "a copy of this cluster that has no backlog neither takes the archive over nor shows its"
          + " instant")
  void copyWithGap() {
    var copy = new ModelCluster(100, store);
    for (var number = 1; number <= 30; number++) {
      for (var group = 0; group < ModelCluster.GROUPS; group++) {
        copy.run(
            TestEvents.append(
                TestEvents.idInGroup("B", group, ModelCluster.GROUPS), number, number));
      }
    }
    copy.dropBacklog();
    var intruder = copy.new Member();
    for (var round = 0; round < 2 * Archiver.GAP_ROUNDS; round++) {
      writeAndArchive();
      assertThatThrownBy(intruder.archiver::round).hasMessageContaining("a copy of this cluster");
      assertThat(intruder.archiver.newest()).isEmpty();
    }
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("a later chain that was abandoned neither hides the current one nor makes it expire")
  void abandonedChain() {
    writeAndArchive();
    var released = cluster.released.clone();
    var head = store.objects.remove(Archive.HEAD);
    cluster.new Member().catchUp();
    store.put(Archive.HEAD, head); // The former archiver returns, with its backlog.
    System.arraycopy(released, 0, cluster.released, 0, released.length);
    assertThatThrownBy(() -> cluster.restore(Optional.empty()))
        .hasMessageContaining("last good instant");

    for (var hour = 0; hour < 5; hour++) {
      cluster.pass(Duration.ofHours(1));
      assertThat(eventsAt(writeAndArchive())).isEqualTo(events);
      assertThat(ArchiveChaosTest.orderOf(cluster.restore(Optional.empty()))).hasSize(events);
    }
  }

  @Test
  @DisplayName("a clock that is far ahead leads to no instant in the future, which would never age")
  void clockAhead() {
    cluster.groups.forEach(group -> group.elect(TimeUnit.DAYS.toMicros(1), 0));
    cluster.run(TestEvents.append(ID, 1, 1));
    member.work();
    cluster.pass(BaseBackups.LISTING_INTERVAL);
    member.work();

    assertThat(member.archiver.newest()).isEmpty();
    assertThat(ArchiveChaosTest.orderOf(cluster.restore(Optional.empty()))).hasSize(1);
  }

  @Test
  @DisplayName("only a peer that has applied its whole, intact log confirms where its group ends")
  void confirmation() {
    var recovering = RaftStatus.recovering(PeerId.of("p1"), "group");
    var follower = recovering.withRole(RaftStatus.Role.FOLLOWER);
    var newLeader = recovering.withRole(RaftStatus.Role.LEADER).withLastIndex(LogIndex.of(2));

    assertThat(
            Stream.of(
                recovering, follower, newLeader, follower.withDataLoss(Optional.of("its log"))))
        .filteredOn(ClusterGroups::hasAppliedItsLog)
        .containsExactly(follower);
  }

  @Test
  @DisplayName("of two clusters that claim an empty archive at the same time, at most one succeeds")
  void claims() {
    for (var moment = 0; moment < 6; moment++) {
      store.objects.clear();
      var owners = new ArrayList<String>();
      Consumer<String> claim =
          id -> {
            if (catchThrowable(() -> cluster.archive.claim(id)) == null) {
              owners.add(id);
            }
          };
      var left = new AtomicInteger(moment);
      store.hook =
          () -> {
            if (left.getAndDecrement() == 0) {
              claim.accept("b");
            }
          };
      claim.accept("a");
      assertThat(owners).hasSize(1);
    }
  }

  @Test
  @DisplayName(
      "retention keeps each instant of its time, and deletes nothing for a base that is damaged")
  void retention() {
    var times = new ArrayList<Instant>();
    for (var hour = 0; hour < 7; hour++) {
      cluster.pass(Duration.ofHours(1));
      times.add(writeAndArchive());
    }
    assertThat(verify()).hasSize(1);
    assertThat(store.named("SHA256SUMS")).hasSize(4);
    assertThat(eventsAt(cluster.instant().minus(Duration.ofHours(3)))).isEqualTo(4);
    assertThat(store.named("segments"))
        .allMatch(
            name -> ObjectName.parse(name).orElseThrow().to() > Instants.offsetAt(times.get(2)));

    store.objects.get(store.named("entities-0").get(1))[5] ^= 1;
    cluster.pass(Duration.ofHours(1));
    writeAndArchive();
    assertThat(eventsAt(times.get(3))).isEqualTo(4);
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
    var before = member.catchUp();
    long tombstone = cluster.run(new DeleteEntity(ID, 3));
    assertThat(copyAt(member.catchUp(), 1 << 20).exists()).isFalse();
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
    member.catchUp();
    assertThat(cluster.restore(Optional.empty()))
        .map(ModelCluster::content)
        .isEqualTo(cluster.data().stream().map(ModelCluster::content).toList());
  }

  private EntityCopy copyAt(Instant time, long maxBytes) {
    return cluster.archive.catalog().to(Optional.of(time)).entity(ID, maxBytes, progress -> {});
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
