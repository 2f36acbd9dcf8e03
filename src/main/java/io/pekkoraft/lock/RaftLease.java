package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import java.util.List;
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
 * An implementation of Pekko's {@link Lease} that uses {@link Locks}, intended for the shards of
 * Cluster Sharding. It requires {@code pekko-coordination}, which comes with Pekko Cluster. To use
 * it, call {@link #init} on each node, and set {@code pekko.cluster.sharding.use-lease =
 * "pekko-raft.lease"}. This class is thread-safe.
 *
 * <p>{@link #init} rejects a configuration in which Cluster Singletons use this lease, because
 * their proxies can stop delivering messages after the lease is lost. Let a singleton use {@link
 * Locks#withLock} instead.
 *
 * <p>A lease is implemented as the lock with the same name, and the setting {@code
 * heartbeat-timeout} is the lock's time to live. The lease normally survives an election in the
 * Raft group that stores the locks. If that group does not answer, an acquisition fails after
 * {@code pekko-raft.client.timeout}, and a release fails after the time to live. The settings
 * {@code heartbeat-interval} and {@code lease-operation-timeout} are not used.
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

  /**
   * The lock that this lease held right after its latest acquisition or release, or empty if it
   * held no lock then. The next operation waits for this future, so operations run one at a time.
   * The future never fails.
   */
  private CompletableFuture<Optional<HeldLock>> current =
      CompletableFuture.completedFuture(Optional.empty());

  private volatile Consumer<Optional<Throwable>> onLost = cause -> {};

  /**
   * Creates a lease. This constructor is called by Pekko, not by the application.
   *
   * @throws IllegalArgumentException if {@code heartbeat-timeout} is not between 3 seconds and 2
   *     minutes, or if the split brain resolver is configured to use this class
   */
  public RaftLease(LeaseSettings settings, ExtendedActorSystem system) {
    refuseLeaseMajority(system.settings().config());
    TimeToLive.requireValid(settings.timeoutSettings().getHeartbeatTimeout());
    this.settings = settings;
    this.registered = LOCKS.apply(Adapter.toTyped(system));
  }

  /**
   * Makes the leases of an actor system use {@code locks}. The leases cannot be acquired until this
   * method has been called.
   *
   * @throws IllegalArgumentException if the split brain resolver or Cluster Singleton is configured
   *     to use this class
   * @throws IllegalStateException if this method has already been called for the actor system with
   *     a different {@link Locks} instance
   */
  public static void init(ActorSystem<?> system, Locks locks) {
    requireNonNull(system, "system must not be null");
    requireNonNull(locks, "locks must not be null");
    refuseLeaseMajority(system.settings().config());
    refuseSingletons(system.settings().config());
    var earlier = LOCKS.apply(system).locks().compareAndExchange(null, locks);
    if (earlier != null && earlier != locks) {
      throw new IllegalStateException(
          "RaftLease.init was already called with a different Locks instance. Call it only once per"
              + " actor system.");
    }
  }

  private static void refuseLeaseMajority(Config config) {
    if (!config.hasPath(RESOLVER + "active-strategy")
        || !config.getString(RESOLVER + "active-strategy").equals("lease-majority")) {
      return;
    }
    if (isSelectedBy(config, RESOLVER + "lease-majority.lease-implementation")) {
      throw new IllegalArgumentException(
          "The split brain resolver's strategy lease-majority can't use RaftLease: the lease must"
              + " be stored outside the cluster, because a network partition of the cluster also"
              + " splits the Raft group that stores the locks. Use the downing provider that"
              + " include classpath(\"pekko-raft\") configures, in which a Raft quorum decides, or"
              + " choose another "
              + RESOLVER
              + "active-strategy.");
    }
  }

  private static void refuseSingletons(Config config) {
    for (var section : List.of("singleton", "sharding.coordinator-singleton")) {
      var key = "pekko.cluster." + section + ".use-lease";
      if (isSelectedBy(config, key)) {
        throw new IllegalArgumentException(
            "A Cluster Singleton can't use RaftLease: Pekko releases the lease before it stops the"
                + " singleton, and proxies and shard regions can hang after the lease is lost."
                + " Remove "
                + key
                + ", and let the singleton do its work inside Locks.withLock. Shards can keep"
                + " pekko.cluster.sharding.use-lease.");
      }
    }
  }

  private static boolean isSelectedBy(Config config, String key) {
    var section = config.hasPath(key) ? config.getString(key) : "";
    return !section.isEmpty()
        && config.hasPath(section + ".lease-class")
        && config.getString(section + ".lease-class").equals(RaftLease.class.getName());
  }

  @Override
  public LeaseSettings getSettings() {
    return settings;
  }

  @Override
  public CompletionStage<Boolean> acquire() {
    return acquire(cause -> {});
  }

  /**
   * Acquires the lease if it is free. If this instance already holds the lease, it keeps the lease,
   * and {@code onLost} replaces the previous callback.
   */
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
              + " can't be acquired, because no Locks instance is registered for this actor system."
              + " Call RaftLease.init(system, locks) when the node starts.");
    }
    return locks
        .withTimeToLive(settings.timeoutSettings().getHeartbeatTimeout())
        .tryAcquire(settings.leaseName())
        .thenApply(lock -> {
          lock.ifPresent(held -> held.lost().thenAccept(why -> onLost.accept(Optional.of(why))));
          return lock;
        });
  }

  /**
   * Releases the lease. If this node already considers the lease lost, for example because a
   * renewal was not confirmed in time, this method sends no release, and the lock expires at the
   * end of its time to live. This delay is deliberate: the shard that held the lease may still be
   * stopping, and another node should not start the shard any sooner.
   */
  @Override
  public synchronized CompletionStage<Boolean> release() {
    var released =
        current.thenCompose(lock ->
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
