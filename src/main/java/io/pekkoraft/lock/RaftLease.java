package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.javadsl.Lease;

/**
 * Pekko's {@link Lease} on top of {@link Locks}, for the shards of Cluster Sharding. It needs
 * {@code pekko-coordination}, which comes with Pekko Cluster. Each node calls {@link #init}, and
 * has the setting {@code pekko.cluster.sharding.use-lease = "pekko-raft.lease"}. Thread-safe.
 *
 * <p>Do not give a lease to a Cluster Singleton: after a loss, its proxies can stop delivering
 * messages. Let the singleton use {@link Locks#withLock} instead.
 *
 * <p>The lease is the lock of the same name, and {@code heartbeat-timeout} is its time to live. An
 * election in the locks' group does not end it. An operation fails if the group does not answer: an
 * acquisition after {@code pekko-raft.client.timeout}, and a release after the time to live. The
 * settings {@code heartbeat-interval} and {@code lease-operation-timeout} are not used.
 */
public final class RaftLease extends Lease {
  private static final String RESOLVER = "pekko.cluster.split-brain-resolver.";

  private static final ExtensionId<LocksOfSystem> LOCKS =
      new ExtensionId<>() {
        @Override
        public LocksOfSystem createExtension(ActorSystem<?> system) {
          return new LocksOfSystem(new AtomicReference<>());
        }
      };

  private record LocksOfSystem(AtomicReference<Locks> locks) implements Extension {}

  private final LeaseSettings settings;
  private final LocksOfSystem registered;

  /** The lock after the last operation, which the next one waits for. It never fails. */
  private CompletableFuture<Optional<HeldLock>> current =
      CompletableFuture.completedFuture(Optional.empty());

  private volatile Consumer<Optional<Throwable>> onLost = cause -> {};

  /**
   * Pekko calls this constructor.
   *
   * @throws IllegalArgumentException if {@code heartbeat-timeout} is not from 3 s to 2 minutes, or
   *     if the split brain resolver is set to use this class
   */
  public RaftLease(LeaseSettings settings, ExtendedActorSystem system) {
    refuseLeaseMajority(system.settings().config());
    TimeToLive.requireValid(settings.timeoutSettings().getHeartbeatTimeout());
    this.settings = settings;
    this.registered = LOCKS.apply(Adapter.toTyped(system));
  }

  /**
   * Lets the leases of this actor system use {@code locks}. Until then, they can't be acquired.
   *
   * @throws IllegalArgumentException if the split brain resolver is set to use this class
   * @throws IllegalStateException if the leases use other locks already
   */
  public static void init(ActorSystem<?> system, Locks locks) {
    requireNonNull(system, "system must not be null");
    requireNonNull(locks, "locks must not be null");
    refuseLeaseMajority(system.settings().config());
    var earlier = LOCKS.apply(system).locks().compareAndExchange(null, locks);
    if (earlier != null && earlier != locks) {
      throw new IllegalStateException(
          "RaftLease.init was called with other locks before. Call it once for an actor system.");
    }
  }

  private static void refuseLeaseMajority(Config config) {
    if (!config.hasPath(RESOLVER + "active-strategy")
        || !config.getString(RESOLVER + "active-strategy").equals("lease-majority")) {
      return;
    }
    var section = config.getString(RESOLVER + "lease-majority.lease-implementation");
    if (!section.isEmpty()
        && config.hasPath(section + ".lease-class")
        && config.getString(section + ".lease-class").equals(RaftLease.class.getName())) {
      throw new IllegalArgumentException(
          "The split brain resolver's strategy lease-majority can't use RaftLease: its arbiter must"
              + " be outside the cluster, and the peers of the locks are split with the cluster."
              + " Use the downing of include classpath(\"pekko-raft\"), in which a Raft quorum"
              + " decides, or another "
              + RESOLVER
              + "active-strategy.");
    }
  }

  @Override
  public LeaseSettings getSettings() {
    return settings;
  }

  @Override
  public CompletionStage<Boolean> acquire() {
    return acquire(cause -> {});
  }

  /** If the lease is held already, it stays so, and {@code onLost} replaces the former callback. */
  @Override
  public synchronized CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> onLost) {
    this.onLost = requireNonNull(onLost, "onLost must not be null");
    var acquired =
        current.thenCompose(
            lock -> isHeld(lock) ? CompletableFuture.completedFuture(lock) : tryAcquire());
    current = acquired.exceptionally(failure -> Optional.empty());
    return acquired.thenCombine(current, (lock, stored) -> lock.isPresent());
  }

  private CompletionStage<Optional<HeldLock>> tryAcquire() {
    var locks = registered.locks().get();
    if (locks == null) {
      throw new IllegalStateException(
          "The lease "
              + settings.leaseName()
              + " has no locks. Call RaftLease.init(system, locks) when the node starts.");
    }
    return locks
        .withTimeToLive(settings.timeoutSettings().getHeartbeatTimeout())
        .tryAcquire(settings.leaseName())
        .thenApply(
            lock -> {
              lock.ifPresent(
                  held -> held.lost().thenAccept(why -> onLost.accept(Optional.of(why))));
              return lock;
            });
  }

  /** A lease that was lost expires instead, because its owner may still be stopping. */
  @Override
  public synchronized CompletionStage<Boolean> release() {
    var released =
        current.thenCompose(
            lock ->
                lock.filter(HeldLock::isHeld)
                    .map(held -> held.release().thenApply(done -> true))
                    .orElseGet(() -> CompletableFuture.completedFuture(true)));
    current = released.handle((done, failure) -> Optional.empty());
    return released;
  }

  @Override
  public synchronized boolean checkLease() {
    return isHeld(current.getNow(Optional.empty()));
  }

  private static boolean isHeld(Optional<HeldLock> lock) {
    return lock.filter(HeldLock::isHeld).isPresent();
  }
}
