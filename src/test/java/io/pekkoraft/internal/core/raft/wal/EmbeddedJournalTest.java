package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.plugin.ScriptedActor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.WriteEventAdapter;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.RecoveryFailed;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class EmbeddedJournalTest {
  private static final String NOT_SERIALIZABLE = "an event that is not serializable";

  @TempDir Path directory;

  private ActorTestKit testKit;
  private TestProbe<String> probe;

  @AfterEach
  void stop() {
    if (testKit != null) {
      testKit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("an actor recovers its events when it or its actor system restarts")
  void recovers() {
    start();
    var list = testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
    send(list, "one", "two three");
    testKit.stop(list);
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered [one, two, three]");

    testKit.shutdownTestKit();
    start();
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered [one, two, three]");
  }

  @Test
  @DisplayName("after a lost end, an ordinary actor recovers only when the loss is accepted")
  void lostEnd() throws IOException {
    try (Wal wal = JournalFixture.open(directory)) {
      JournalFixture.append(wal, "list", 1, 1);
    }
    Loss.CUT.inflictOn(directory);
    start();
    testKit.spawn(WordList.of("list", probe.ref()));
    assertThat(probe.receiveMessage())
        .contains("has lost acknowledged writes", "pekko-raft recover");

    WalExtension.acceptLoss(testKit.system());
    testKit.shutdownTestKit();
    start();
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
  }

  @Test
  @DisplayName("a running journal records the end of its log without a further write")
  void recordsEnd() throws IOException {
    start();
    var list = testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
    send(list, "one");
    long end = LogScan.requireIntact(directory).segments().newest().end();
    probe.awaitAssert(
        () -> assertThat(WalManifest.read(directory).orElseThrow().newest().end()).isEqualTo(end));
  }

  @Test
  @DisplayName("concurrent writes of many actors share syncs")
  void groupCommit() throws Exception {
    start();
    int actors = 50;
    var lists =
        IntStream.range(0, actors)
            .mapToObj(n -> testKit.spawn(WordList.of("list-" + n, probe.ref())))
            .toList();
    probe.receiveSeveralMessages(actors);

    // On a busy machine, the writes of a round may arrive one by one.
    awaitValue(
        () -> {
          long before = syncedBatches();
          lists.forEach(list -> list.tell("word"));
          probe.receiveSeveralMessages(actors);
          return syncedBatches() - before;
        },
        syncs -> syncs < actors / 2);
  }

  @Test
  @DisplayName("an event without a serializer stops its actor, which recovers without that event")
  void eventWithoutSerializer() {
    start();
    var list = testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
    send(list, "one");
    list.tell(NOT_SERIALIZABLE);
    probe.expectTerminated(list);

    var again = testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered [one]");
    send(again, "two");
    testKit.stop(again);
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered [one, two]");
  }

  @Test
  @DisplayName("a classic actor can go on writing after an event adapter has rejected its events")
  void failingAdapter() throws Exception {
    testKit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    """
                    pekko-raft.local-journal {
                      event-adapters.failing = "%s"
                      event-adapter-bindings."java.lang.Integer" = failing
                    }
                    """
                        .formatted(FailingAdapter.class.getName()))
                .withFallback(config()));

    ScriptedActor.run(
        testKit.system(),
        "classic",
        Recovery.create(),
        actor ->
            actor.persist(
                "one",
                stored -> {
                  actor.persistAll(List.of(2, 3), rejected -> {});
                  actor.defer("rejected", done -> actor.persist("four", last -> actor.finish()));
                }));

    assertThat(
            ScriptedActor.run(
                testKit.system(), "classic", Recovery.create(), ScriptedActor::finish))
        .containsExactly("1:one", "4:four", "4:recovered", "4:Done$");
  }

  static final class FailingAdapter implements WriteEventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      throw new IllegalArgumentException("no numbers");
    }
  }

  @Test
  @DisplayName("a replay fails if the events of two writers alternate, instead of dropping events")
  void twoWriters() {
    try (Wal wal = JournalFixture.open(directory)) {
      for (long sequenceNr = 1; sequenceNr <= 4; sequenceNr++) {
        String writer = sequenceNr % 2 == 0 ? "even" : "odd";
        JournalFixture.await(wal.append(List.of(eventBy(writer, sequenceNr))));
      }
    }
    start();
    testKit.spawn(WordList.of("list", probe.ref()));

    assertThat(probe.receiveMessage()).contains("Invalid replayed event", "writerUUID=odd");
  }

  @Test
  @DisplayName(
      "recovery in a second actor system on the same directory fails at once, and names the reason")
  void secondSystem() {
    start();
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");

    ActorTestKit second = ActorTestKit.create("second", config());
    try {
      TestProbe<String> replies = second.createTestProbe();
      second.spawn(WordList.of("list", replies.ref()));
      assertThat(replies.receiveMessage())
          .contains("is in use by another process, or by another actor system")
          .contains(directory.toString());
    } finally {
      second.shutdownTestKit();
    }
  }

  @Test
  @DisplayName(
      "while the journal can't be opened, every recovery fails with an error that names its path")
  void neverOpened() throws IOException {
    var file = directory.resolve("wal");
    Files.writeString(file, "a file where the directory should be");
    testKit =
        ActorTestKit.create(
            "plugin-test",
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", file.toString()))
                .withFallback(config()));
    probe = testKit.createTestProbe();
    for (var attempt = 0; attempt < 20; attempt++) {
      testKit.spawn(WordList.of("list", probe.ref()));
      assertThat(probe.receiveMessage()).contains(file.toString());
    }
  }

  @Test
  @DisplayName("after the actor system has terminated, the journal refuses late writes")
  void afterTermination() {
    start();
    testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
    var extension = WalExtension.get(testKit.system().classicSystem());
    testKit.shutdownTestKit();

    var late = extension.use(wal -> wal.append(List.of(JournalFixture.event("list", 1))));
    assertThat(late.value().get().failed().get()).isInstanceOf(WalException.Closed.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "fork-join-executor",
        "io.pekkoraft.internal.core.transport.tcp.EventLoopExecutorConfigurator"
      })
  @DisplayName("while the disk stalls, other actors on the journal's dispatcher keep running")
  void stalledDisk(String executor) {
    testKit =
        ActorTestKit.create(
            "plugin-test",
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.dispatcher.executor", executor,
                        "pekko-raft.dispatcher.fork-join-executor.parallelism-max", 1,
                        "pekko-raft.dispatcher.fork-join-executor.parallelism-min", 1,
                        "pekko-raft.node.tcp.threads", 1,
                        "pekko-raft.limits-for-tests.wal.metrics", StallingMetrics.class.getName()))
                .withFallback(config()));
    probe = testKit.createTestProbe();
    var other =
        testKit.spawn(
            Behaviors.<String>receiveMessage(message -> {
              probe.ref().tell(message);
              return Behaviors.same();
            }),
            DispatcherSelector.fromConfig("pekko-raft.dispatcher"));
    var list = testKit.spawn(WordList.of("list", probe.ref()));
    probe.expectMessage("recovered []");
    StallingMetrics.SYNC_PERMITS.drainPermits();
    try {
      list.tell("word");
      JournalFixture.await(
          CompletableFuture.runAsync(StallingMetrics.SYNC_REACHED::acquireUninterruptibly));
      other.tell("running");
      probe.expectMessage("running");
    } finally {
      StallingMetrics.SYNC_PERMITS.release(StallingMetrics.AMPLE_PERMITS);
    }
    probe.expectMessage("stored");
  }

  /**
   * Simulates a stalled disk: blocks the end of each sync until {@code SYNC_PERMITS} has a permit.
   */
  public static final class StallingMetrics implements WalMetrics, WalMetrics.Factory {
    /** More permits than the test has syncs, so that no sync blocks. */
    private static final int AMPLE_PERMITS = 1000;

    private static final Semaphore SYNC_PERMITS = new Semaphore(AMPLE_PERMITS);
    private static final Semaphore SYNC_REACHED = new Semaphore(0);

    @Override
    public WalMetrics of(ClassicActorSystemProvider system) {
      return this;
    }

    @Override
    public void synced(int writes, long bytes, Duration duration) {
      SYNC_REACHED.release();
      SYNC_PERMITS.acquireUninterruptibly();
    }
  }

  private static LogRecord eventBy(String writer, long sequenceNr) {
    return RecordFormat.event(
        new WalEvent(
            "list",
            sequenceNr,
            0,
            writer,
            "",
            JournalFixture.serialized("word"),
            Optional.empty()));
  }

  private void start() {
    testKit = ActorTestKit.create("plugin-test", config());
    probe = testKit.createTestProbe();
  }

  private Config config() {
    return ConfigFactory.parseString(
            """
            pekko.persistence.journal.plugin = "pekko-raft.local-journal"
            pekko.loglevel = OFF
            pekko.stdout-loglevel = OFF
            """)
        .withFallback(ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString())))
        .withFallback(ConfigFactory.load());
  }

  private long syncedBatches() {
    var extension = WalExtension.get(testKit.system().classicSystem());
    return extension
        .use(wal -> CompletableFuture.completedFuture(wal.syncedBatches()))
        .value()
        .get()
        .get();
  }

  private void send(ActorRef<String> list, String... lines) {
    for (String line : lines) {
      list.tell(line);
      probe.expectMessage("stored");
    }
  }

  /**
   * A persistent actor that stores words. A line with several words is one atomic write of several
   * events.
   */
  private static final class WordList extends EventSourcedBehavior<String, Object, String> {
    private final ActorRef<String> listener;

    private WordList(String id, ActorRef<String> listener) {
      super(PersistenceId.ofUniqueId(id));
      this.listener = listener;
    }

    static Behavior<String> of(String id, ActorRef<String> listener) {
      return new WordList(id, listener);
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String, Object, String> commandHandler() {
      return (words, line) ->
          Effect()
              .persist(line.equals(NOT_SERIALIZABLE) ? List.of(new Object()) : wordsOf(line))
              .thenRun(() -> listener.tell("stored"));
    }

    private static List<Object> wordsOf(String line) {
      return List.of((Object[]) line.split(" "));
    }

    @Override
    public EventHandler<String, Object> eventHandler() {
      return (words, word) -> words.isEmpty() ? word.toString() : words + ", " + word;
    }

    @Override
    public SignalHandler<String> signalHandler() {
      return newSignalHandlerBuilder()
          .onSignal(
              RecoveryCompleted.instance(), words -> listener.tell("recovered [" + words + "]"))
          .onSignal(
              RecoveryFailed.class,
              (words, failed) -> listener.tell(failed.getFailure().getMessage()))
          .build();
    }
  }
}
