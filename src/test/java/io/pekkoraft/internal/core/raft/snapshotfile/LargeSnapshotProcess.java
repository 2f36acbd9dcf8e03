package io.pekkoraft.internal.core.raft.snapshotfile;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The process of {@link LargeSnapshotTest}, whose state is larger than its heap. While a client
 * writes, the leader takes a snapshot and sends it to a follower that was stopped, and the follower
 * installs the snapshot. The program prints the duration of each step.
 *
 * <p>Arguments: a directory, and the size of the state in MiB.
 */
public final class LargeSnapshotProcess {
  private static final PeerId P3 = PeerId.of("p3");
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * Long timeouts, because garbage collection may pause the leader, and the snapshots keep the disk
   * busy.
   */
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 30s
        client.timeout = 1 minute
      }
      """;

  private final RaftGroup group;
  private final AtomicInteger elections = new AtomicInteger();

  private LargeSnapshotProcess(RaftGroup group) {
    this.group = group;
  }

  public static void main(String[] arguments) throws Exception {
    var directory = Files.createDirectories(Path.of(arguments[0]));
    var stateBytes = Long.parseLong(arguments[1]) << 20;
    var prepared = FileStateMachine.prepare(directory.resolve("prepared.bin"), stateBytes);
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "large",
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.data-dir",
                        directory.resolve("journal").toString(),
                        "pekko-raft.snapshots.keep-size",
                        0))
                .withFallback(ConfigFactory.parseString(SETTINGS))
                .withFallback(ConfigFactory.defaultReference()));
    try {
      var process =
          new LargeSnapshotProcess(
              RaftGroup.spawn(
                  system,
                  "large",
                  PeerId.setOf("p1", "p2", "p3"),
                  () -> new FileStateMachine(prepared)));
      process.run(system);
      System.out.println(
          "done with a heap of " + (Runtime.getRuntime().maxMemory() >> 20) + " MiB");
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(1, TimeUnit.MINUTES);
    }
  }

  private void run(ActorSystem<?> system) throws Exception {
    await(group.propose(new FileStateMachine.Write(new byte[1])));
    await(group.admin().stopPeer(P3));
    await(group.propose(new FileStateMachine.Fill()));
    var leader = leader().id();
    countElections(system);
    var writing = new AtomicBoolean(true);
    var writer = new Thread(() -> write(writing), "writer");
    writer.start();
    await(group.admin().takeSnapshot(leader, TIMEOUT));
    group.admin().startPeer(P3);
    var commitIndex = leader().commitIndex();
    awaitCatchUp(() -> status(P3).map(s -> s.lastApplied().isAtLeast(commitIndex)).orElse(false));
    writing.set(false);
    writer.join();
    if (elections.get() > 0) {
      throw new IllegalStateException("The leader lost leadership " + elections + " times.");
    }
    if (status(P3).orElseThrow().firstIndex().value() == 1) {
      throw new IllegalStateException(
          P3 + " has its whole log, so it has caught up without a snapshot.");
    }
  }

  private void countElections(ActorSystem<?> system) {
    Behavior<RaftEvent> listener =
        Behaviors.receiveMessage(event -> {
          if (event instanceof RaftEvent.RoleChanged changed
              && changed.role() == RaftStatus.Role.LEADER) {
            elections.incrementAndGet();
          }
          return Behaviors.same();
        });
    var ref = system.systemActorOf(listener, "listener", Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, ref));
  }

  private void write(AtomicBoolean writing) {
    while (writing.get()) {
      await(group.propose(new FileStateMachine.Write(new byte[256])));
    }
  }

  private RaftStatus leader() {
    return await(group.admin().leader()).orElseThrow();
  }

  private Optional<RaftStatus> status(PeerId peer) {
    return await(group.admin().status(peer));
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static void awaitCatchUp(BooleanSupplier condition) throws Exception {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(
            P3 + " has not caught up within " + TIMEOUT.toMinutes() + " min.");
      }
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }
}
