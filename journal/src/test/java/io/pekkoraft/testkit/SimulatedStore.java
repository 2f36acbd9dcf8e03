package io.pekkoraft.testkit;

import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.setup.ActorSystemSetup;

/**
 * Provides the event store on a simulated {@link Disk}, with methods that inject faults such as low
 * free space, a failed write, or the loss of all of the store's files.
 */
public final class SimulatedStore implements Disk.Store {
  /** Where its files are. */
  public static final Path DIRECTORY = Path.of("/data/state");

  private final Disk disk;
  private final World world;
  private final SplittableRandom random;
  private SimulatedFiles files;
  private Node user;
  private long nearlyFullUntilNanos;
  private long spareBytes = Long.MAX_VALUE;
  private long writesLeft = Long.MAX_VALUE;

  private SimulatedStore(Disk disk, World world, SplittableRandom random) {
    this.disk = disk;
    this.world = world;
    this.random = random;
    lose();
  }

  public static SimulatedStore on(Disk disk) {
    return (SimulatedStore) disk.store((world, random) -> new SimulatedStore(disk, world, random));
  }

  /** A simulation of one event group, whose peers each have such a store. */
  public static Simulation simulation() {
    return Simulation.of(ReplicaStateMachine::new)
        .setup(node ->
            ActorSystemSetup.create(new NodeStore.Provided(() -> on(node.disk()).open(node))));
  }

  /** Leaves less than {@code event-store.min-free-space} free for {@code duration}. */
  public void nearlyFill(Duration duration) {
    nearlyFullUntilNanos = world.now() + duration.toNanos();
  }

  /** Leaves so many bytes free beyond that limit, whatever is written. */
  public void leaveSpare(long bytes) {
    spareBytes = bytes;
  }

  /** Lets one write fail, after so many further ones have succeeded. */
  public void failAfter(long writes) {
    writesLeft = writes;
  }

  public SimulatedFiles files() {
    return files;
  }

  /** Empties the store of a stopped process. Its journal and snapshots stay. */
  public void lose() {
    files =
        new SimulatedFiles(
            random,
            () -> !user.isAlive() || disk.storeFails(user, writesLeft-- == 0 || disk.isFull()),
            () -> disk.storeFails(user, false));
  }

  /** Opens the store for a process. Its queue may be so short that peers often wait. */
  NodeStore open(Node node) {
    user = node;
    files.kill();
    Executor blocking = work -> disk.runBlocking(node, work);
    return new NodeStore(
        files,
        DIRECTORY,
        new NodeStore.Environment(
            blocking,
            workload -> blocking,
            1L << random.nextInt(12, 22),
            () -> world.now() < nearlyFullUntilNanos ? -1 : spareBytes,
            node));
  }

  @Override
  public void losePower() {
    files.losePower();
  }

  @Override
  public void endFaults() {
    nearlyFullUntilNanos = 0;
    spareBytes = Long.MAX_VALUE;
    writesLeft = Long.MAX_VALUE;
  }
}
