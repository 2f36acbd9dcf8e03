package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Provides the machine groups (Raft groups that run an application's state machine) for {@link
 * StoredFormatsTest}: one group with timers, timestamps and a machine version, and one group with a
 * held lock. Do not rename this class, its records or their components, because the stored data of
 * earlier releases contains these names.
 *
 * <p>The timers advance only while a node is running, so the age of the stored data has no effect
 * on them.
 */
final class StoredMachines {
  private static final int WRITTEN_VERSION = 2;
  private static final String LOCK = "held";

  /** What the handler of a {@link Remind} has seen. */
  record Reminder(String name, long index, long millis, int version) implements CborSerializable {
    /** The form in which the test's files have it. */
    String line() {
      return name + " " + index + " " + millis + " " + version;
    }
  }

  record State(List<Reminder> reminders) implements CborSerializable {}

  /** Starts the timer of this name, and publishes the name. */
  record Remind(String name) implements Command<Reminder>, CborSerializable {}

  record Cancel(String name) implements Command<Boolean>, CborSerializable {}

  record Get() implements Query<State>, CborSerializable {}

  private static final class Reminders extends StateMachine<State> {
    private final int version;

    Reminders(int version) {
      this.version = version;
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public State emptyState() {
      return new State(List.of());
    }

    @Override
    public CommandHandler<State> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(Remind.class, this::remind)
          .onCommand(
              Cancel.class,
              (state, cancel) -> Effect().none().thenCancelTimer(cancel.name()).thenReply(true))
          .build();
    }

    private Effect<Reminder, State> remind(CommandContext context, State state, Remind remind) {
      var name = remind.name();
      var reminder =
          new Reminder(
              name, context.index().value(), context.timestamp().toEpochMilli(), context.version());
      var all = new ArrayList<>(state.reminders());
      all.add(reminder);
      return Effect()
          .persist(new State(all))
          .thenStartTimer(name, Duration.ofDays(36_500), new Cancel(name))
          .thenPublish(name)
          .thenReply(reminder);
    }

    @Override
    public QueryHandler<State> queryHandler() {
      return newQueryHandlerBuilder().onQuery(Get.class, (state, get) -> state).build();
    }
  }

  private final ActorSystem<?> system;
  private final Path remindersFile;
  private final Path tokenFile;
  private final RaftGroup reminders;
  private final Locks locks;

  private StoredMachines(ActorSystem<?> system, Path directory, int version) {
    var cluster = ClusterRaft.get(system);
    this.system = system;
    this.remindersFile = directory.resolve("reminders");
    this.tokenFile = directory.resolve("token");
    this.reminders = cluster.init("reminders", () -> new Reminders(version));
    this.locks = Locks.start(system, cluster.init("locks", Locks::stateMachine));
  }

  static StoredMachines forWriting(ActorSystem<?> system, Path directory) {
    return new StoredMachines(system, directory, WRITTEN_VERSION);
  }

  /** Has a higher version, so that a replay shows whether the log has kept the former one. */
  static StoredMachines forReading(ActorSystem<?> system, Path directory) {
    return new StoredMachines(system, directory, WRITTEN_VERSION + 1);
  }

  /** Also keeps all reminders in a file, because their indexes and times differ in each run. */
  void remind(String name) throws Exception {
    assertThat(await(reminders.propose(new Remind(name))).version()).isEqualTo(WRITTEN_VERSION);
    Files.write(remindersFile, lines());
  }

  /** The lock is never released. It has the longest time to live, which is 2 minutes. */
  void acquireLock() throws Exception {
    var lock = await(locks.withTimeToLive(Duration.ofMinutes(2)).acquire(LOCK));
    Files.writeString(tokenFile, Long.toString(lock.token()));
  }

  /** Waits until both groups serve. */
  void awaitGroups() throws Exception {
    await(reminders.read(new Get()));
    await(locks.contenders(LOCK));
  }

  /** After a start on the data directory. */
  void assertContinued() throws Exception {
    assertThat(await(locks.contenders(LOCK))).hasSize(1);
    assertThat(await(locks.tryAcquire(LOCK))).isEmpty();
    assertThat(await(locks.acquire("free")).token())
        .isGreaterThan(Long.parseLong(Files.readString(tokenFile)));

    // Notifications are not stored. The replay of the log publishes them again.
    var last = await(reminders.read(new Get())).reminders().get(2);
    var notifications = reminders.subscribe(String.class, LogIndex.of(last.index() - 1));
    assertThat(await(notifications.runWith(Sink.head(), system)).values()).containsExactly("third");
    assertReminders(3);
  }

  /** After a restore, which has this number of reminders. */
  void assertRestored(int count) throws Exception {
    assertThat(await(locks.tryAcquire("free"))).as("a restore may lack holders").isEmpty();
    assertThat(await(locks.contenders(LOCK))).as("a restore revokes the locks").isEmpty();
    assertReminders(count);
  }

  private void assertReminders(int count) throws Exception {
    var written = Files.readAllLines(remindersFile);
    assertThat(lines()).isEqualTo(written.subList(0, count));
    awaitTimers(count);
    await(reminders.propose(new Cancel("first")));
    awaitTimers(count - 1);

    var lastIndex = Long.parseLong(written.get(written.size() - 1).split(" ")[1]);
    assertThat(await(reminders.propose(new Remind("next"))).index())
        .as("an index is a fencing token")
        .isGreaterThan(lastIndex);
  }

  private List<String> lines() throws Exception {
    return await(reminders.read(new Get())).reminders().stream().map(Reminder::line).toList();
  }

  private void awaitTimers(int count) throws Exception {
    awaitValue(
        () -> await(reminders.admin().leader()).map(RaftStatus::pendingTimers),
        Optional.of(count)::equals);
  }
}
