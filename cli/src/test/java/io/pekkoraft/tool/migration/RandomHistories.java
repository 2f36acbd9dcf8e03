package io.pekkoraft.tool.migration;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.tool.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.stream.javadsl.Sink;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Writes random entity histories through the default persistence plugins of an actor system, and
 * compares a migrated copy with what those plugins return. This class sends the plugins' protocol
 * messages directly, because a persistent actor cannot see writer UUIDs or metadata.
 */
public final class RandomHistories {
  private static final List<String> TAGS = List.of("red", "green", "blü");
  private static final int BUSY_IDS = 12;

  /** So that a copy has several chunks, between which it can be killed. */
  private static final int SMALL_IDS = 130;

  private static final int KILLED = 137;

  private final Plugins old;
  private final String readJournal;
  private final Random random;
  private final Map<String, Long> highest = new TreeMap<>();
  private final Map<String, Long> deletedTo = new TreeMap<>();
  private final Map<String, Set<Long>> snapshots = new TreeMap<>();

  public RandomHistories(ActorSystem<?> oldSystem, String readJournal, long seed) {
    this.old = new Plugins(oldSystem, TestProbe.create(oldSystem));
    this.readJournal = readJournal;
    this.random = new Random(seed);
  }

  /** Continues the histories. The first call also writes each special kind of id. */
  public void write(int steps) {
    if (highest.isEmpty()) {
      IntStream.range(0, SMALL_IDS).forEach(i -> persist("small-" + i));
      IntStream.range(0, 20).forEach(i -> persist("thing:org.example:lämp"));
      saveSnapshot("only-snapshot");
      persist("@all:deleted");
      deleteEvents("@all:deleted", highestOf("@all:deleted"));
    }
    for (var step = 0; step < steps; step++) {
      var id = "Cart|" + random.nextInt(BUSY_IDS);
      switch (highestOf(id) == 0 ? -1 : random.nextInt(12)) {
        case 0, 1 -> saveSnapshot(id);
        case 2 -> deleteEvents(id, 1 + random.nextLong(highestOf(id)));
        case 3 -> {
          var criteria = upTo(random.nextLong(highestOf(id)));
          old.toSnapshots(new SnapshotProtocol.DeleteSnapshots(id, criteria));
          old.expect(DeleteSnapshotsSuccess.class);
        }
        default -> persist(id);
      }
    }
  }

  /** A plugin may expect that an id recovers before its first write. */
  private long highestOf(String id) {
    if (highest.putIfAbsent(id, 0L) == null) {
      old.replay(id, 1);
    }
    return highest.get(id);
  }

  private void persist(String id) {
    var events = new ArrayList<PersistentRepr>();
    for (var left = 1 + random.nextInt(3); left > 0; left--) {
      var number = highestOf(id) + 1;
      highest.put(id, number);
      var tags = TAGS.stream().filter(tag -> random.nextInt(3) == 0).collect(Collectors.toSet());
      var payload = tags.isEmpty() ? value() : new Tagged(value(), tags);
      var event =
          PersistentRepr.apply(
              payload, number, id, "", false, ActorRef.noSender(), "w" + id.hashCode());
      events.add(random.nextInt(4) == 0 ? event.withMetadata(value()) : event);
    }
    List<PersistentEnvelope> write =
        List.of(new AtomicWrite(CollectionConverters.asScala(events).toList()));
    old.toJournal(
        new JournalProtocol.WriteMessages(
            CollectionConverters.asScala(write).toList(), old.self(), 1));
    old.expect(JournalProtocol.WriteMessagesSuccessful$.class);
    events.forEach(event -> old.expect(JournalProtocol.WriteMessageSuccess.class));
  }

  private Object value() {
    return random.nextBoolean() ? random.nextLong() : "v" + "é".repeat(random.nextInt(100));
  }

  private void saveSnapshot(String id) {
    var plain = new SnapshotMetadata(id, highestOf(id), 0);
    var metadata = random.nextBoolean() ? plain.withMetadata(value()) : plain;
    old.toSnapshots(new SnapshotProtocol.SaveSnapshot(metadata, value()));
    old.expect(SaveSnapshotSuccess.class);
    snapshots.computeIfAbsent(id, absent -> new TreeSet<>()).add(highestOf(id));
  }

  private void deleteEvents(String id, long to) {
    old.toJournal(new JournalProtocol.DeleteMessagesTo(id, to, old.self()));
    old.expect(DeleteMessagesSuccess.class);
    deletedTo.merge(id, to, Math::max);
  }

  private static SnapshotSelectionCriteria upTo(long sequenceNr) {
    return SnapshotSelectionCriteria.create(sequenceNr, Long.MAX_VALUE);
  }

  /** Compares the recovery of each id from its first event, and from each snapshot. */
  public void assertSameRecovery(ActorSystem<?> raft) {
    var copy = new Plugins(raft, TestProbe.create(raft));
    highest
        .keySet()
        .forEach(id -> assertThat(copy.replay(id, 1)).as(id).isEqualTo(old.replay(id, 1)));
    snapshots.forEach((id, numbers) ->
        numbers.forEach(number ->
            assertThat(copy.recover(id, number)).as(id).isEqualTo(old.recover(id, number))));
  }

  /**
   * Compares the events of each tag. Deleted ones that the old plugin still returns are left out.
   *
   * @param keepsOffsets if false, only the order within each id counts
   */
  public void assertSameTags(ActorSystem<?> raft, boolean keepsOffsets) throws Exception {
    for (var tag : TAGS) {
      var expected =
          tagged(old.system, readJournal, tag)
              .filter(it -> it.sequenceNr() > deletedTo.getOrDefault(it.persistenceId(), 0L));
      assertThat(describe(tagged(raft, RaftReadJournal.Identifier(), tag), keepsOffsets))
          .as(tag)
          .isNotEmpty()
          .isEqualTo(describe(expected, keepsOffsets));
    }
  }

  private static Stream<EventEnvelope> tagged(ActorSystem<?> system, String plugin, String tag)
      throws Exception {
    var journal =
        PersistenceQuery.get(system).getReadJournalFor(CurrentEventsByTagQuery.class, plugin);
    return await(journal.currentEventsByTag(tag, Offset.noOffset()).runWith(Sink.seq(), system))
        .stream();
  }

  private static List<List<Object>> describe(Stream<EventEnvelope> events, boolean withOffsets) {
    return (withOffsets
            ? events
            : events.sorted(Comparator.comparing(EventEnvelope::persistenceId)))
        .map(it ->
            List.of(
                it.persistenceId(), it.sequenceNr(), it.event(), withOffsets ? it.offset() : ""))
        .toList();
  }

  /** Runs a command, from "migrate" on, in a process that dies when it has copied the first ids. */
  public static void killDuringCopy(String... arguments) throws Exception {
    var command =
        ChildJvm.command("-cp", System.getProperty("java.class.path"), Dying.class.getName());
    command.addAll(List.of(arguments));
    command.add("--progress");
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(KILLED);
  }

  /** Halts without any cleanup, like SIGKILL, but never too late. */
  static final class Dying extends ByteArrayOutputStream {
    private static final Pattern HAS_COPIED = Pattern.compile("[1-9]\\d* %  copying");

    public static void main(String[] arguments) throws Exception {
      System.setErr(new PrintStream(new Dying(), true, StandardCharsets.UTF_8));
      Main.main(arguments);
    }

    @Override
    public synchronized void flush() {
      var text = toString(StandardCharsets.UTF_8);
      if (HAS_COPIED.matcher(text).find()) {
        Runtime.getRuntime().halt(KILLED);
      }
      System.out.print(text);
      reset();
    }
  }

  private record Plugins(ActorSystem<?> system, TestProbe<Object> probe) {
    ActorRef self() {
      return Adapter.toClassic(probe.getRef());
    }

    void toJournal(Object request) {
      Persistence.get(system).journalFor("", ConfigFactory.empty()).tell(request, self());
    }

    void toSnapshots(Object request) {
      Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty()).tell(request, self());
    }

    <T> T expect(Class<T> type) {
      return probe.expectMessageClass(type, Duration.ofMinutes(2));
    }

    /** The events, and then the highest sequence number. */
    List<Object> replay(String id, long from) {
      var request =
          new JournalProtocol.ReplayMessages(from, Long.MAX_VALUE, Long.MAX_VALUE, id, self());
      // The Cassandra journal watches the sender, and fails if one actor recovers two ids.
      var sender = Adapter.toClassic(TestProbe.create(system).getRef());
      Persistence.get(system).journalFor("", ConfigFactory.empty()).tell(request, sender);
      var seen = new ArrayList<>();
      var reply = expect(Object.class);
      while (reply instanceof JournalProtocol.ReplayedMessage message) {
        var event = message.persistent();
        seen.add(
            List.of(
                event.sequenceNr(),
                event.payload(),
                event.writerUuid(),
                event.manifest(),
                event.metadata()));
        reply = expect(Object.class);
      }
      assertThat(reply).isInstanceOf(JournalProtocol.RecoverySuccess.class);
      seen.add(reply);
      return seen;
    }

    List<Object> recover(String id, long newestSnapshot) {
      toSnapshots(new SnapshotProtocol.LoadSnapshot(id, upTo(newestSnapshot), Long.MAX_VALUE));
      var found = expect(SnapshotProtocol.LoadSnapshotResult.class).snapshot();
      if (found.isEmpty()) {
        return List.of();
      }
      var metadata = found.get().metadata();
      return List.of(found.get(), metadata.metadata(), replay(id, metadata.sequenceNr() + 1));
    }
  }
}
