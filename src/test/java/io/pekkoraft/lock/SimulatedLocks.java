package io.pekkoraft.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.LockProtocol.Acquire;
import io.pekkoraft.lock.LockProtocol.Expire;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.LockProtocol.Renew;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A test fixture that simulates a Raft group of {@link LockMachine}s, and runs the production
 * {@link Locks} client in the process of each peer. At each grant, the fixture checks the
 * guarantees of the locks: no two holders have the same fencing token, and no earlier holder still
 * believes that it holds the lock.
 */
final class SimulatedLocks {
  static final Duration TTL = TimeToLive.MIN;

  private final Cluster cluster;
  private final Map<PeerId, Client> clients = new TreeMap<>();
  private final List<Holder> holders = new ArrayList<>();
  private final Set<Long> tokens = new HashSet<>();
  private final Map<String, Long> highestTokens = new HashMap<>();
  private Consumer<Client> onStart = client -> {};

  private record Holder(PeerProcess process, HeldLock lock) {
    boolean believes() {
      return process.isAlive() && lock.isHeld();
    }
  }

  /** The locks of one process. */
  final class Client {
    final PeerProcess process;
    private final Locks locks;

    private Client(PeerProcess process, Set<PeerId> founders) {
      process.startStreams();
      var system = process.system();
      var group = RaftGroup.of(system, process.group(), founders, RaftSettings.create(system));
      this.process = process;
      this.locks = Locks.start(system, group).withTimeToLive(TTL);
    }

    /** The result never completes if the process has crashed. */
    <T> CompletableFuture<T> call(Function<Locks, CompletableFuture<T>> method) {
      var result = new AtomicReference<>(new CompletableFuture<T>());
      process.run(() -> result.set(method.apply(locks)));
      return result.get();
    }

    CompletableFuture<HeldLock> acquire(String name) {
      return checked(call(it -> it.acquire(name)));
    }

    CompletableFuture<HeldLock> checked(CompletableFuture<HeldLock> acquired) {
      acquired.thenAccept(this::check);
      return acquired;
    }

    void check(HeldLock lock) {
      process.record("gets " + lock);
      received(new Holder(process, lock));
    }

    CompletableFuture<?> release(HeldLock lock) {
      return call(it -> lock.release().toCompletableFuture());
    }
  }

  private SimulatedLocks(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Runs a scenario, which begins with {@link #start}. */
  static Simulation.Run run(UnaryOperator<Simulation> setup, Consumer<SimulatedLocks> scenario) {
    var current = new AtomicReference<SimulatedLocks>();
    return setup
        .apply(Simulation.of(() -> new ObservedMachine(current)))
        .run(cluster -> {
          var locks = new SimulatedLocks(cluster);
          current.set(locks);
          scenario.accept(locks);
          locks.end();
        });
  }

  /** Restarts all processes with a client. {@code application} runs at each start of one. */
  void start(Consumer<Client> application) {
    var founders = Set.copyOf(cluster.peers());
    onStart = application;
    cluster.runInEachProcess(process -> {
      var client = new Client(process, founders);
      clients.put(process.peer(), client);
      onStart.accept(client);
    });
  }

  Cluster cluster() {
    return cluster;
  }

  Client on(PeerId peer) {
    return clients.get(peer);
  }

  /** The peers whose processes believe that they hold a lock. */
  List<PeerId> holders() {
    return holders.stream().filter(Holder::believes).map(it -> it.process().peer()).toList();
  }

  int grants() {
    return tokens.size();
  }

  <T> T await(CompletableFuture<T> result) {
    cluster.await("the call has a result", result::isDone);
    return result.join();
  }

  private void received(Holder holder) {
    var lock = holder.lock();
    require(tokens.add(lock.token()), "two holders have the token of " + lock);
    if (holder.believes()) {
      require(
          lock.token() >= highestTokens.getOrDefault(lock.name(), 0L),
          lock + " is held, but the group has granted a higher token");
      requireNoEarlierHolder(lock.name(), Long.MAX_VALUE);
    }
    holders.add(holder);
  }

  /** The earliest instant at which a client could learn of a grant is when a peer applies it. */
  private void applied(LockTable table, Command<?> command) {
    lockOf(command)
        .ifPresent(name -> {
          var token = table.lock(name).token();
          highestTokens.merge(name, token, Math::max);
          requireNoEarlierHolder(name, token);
        });
  }

  /** The only lock that a command can grant. */
  private static Optional<String> lockOf(Command<?> command) {
    if (command instanceof Acquire acquire) {
      return Optional.of(acquire.lock());
    }
    if (command instanceof Renew renew) {
      return Optional.of(renew.lock());
    }
    if (command instanceof Release release) {
      return Optional.of(release.lock());
    }
    return command instanceof Expire expire ? Optional.of(expire.lock()) : Optional.empty();
  }

  private void requireNoEarlierHolder(String name, long token) {
    holders.removeIf(holder -> !holder.believes());
    for (var holder : holders) {
      require(
          !holder.lock().name().equals(name) || holder.lock().token() >= token,
          "the lock is granted again while " + holder.process().peer() + " has " + holder.lock());
    }
  }

  /** A handler or a future would swallow an error, so the simulation throws it. */
  private void require(boolean condition, String violation) {
    if (!condition) {
      cluster.later(
          Duration.ZERO,
          () -> {
            throw new AssertionError(violation);
          });
    }
  }

  private void end() {
    onStart = client -> {};
    clients.values().forEach(client -> client.call(it -> it.close().toCompletableFuture()));
    cluster.runFor(Duration.ZERO);
    cluster.running().forEach(peer -> requireNoAcquireAfterRelease(cluster.applied(peer)));
  }

  private static void requireNoAcquireAfterRelease(List<Command<?>> commands) {
    var released = new HashSet<String>();
    for (var command : commands) {
      if (command instanceof Release release) {
        released.add(release.claim());
      } else if (command instanceof Acquire acquire) {
        assertThat(released.contains(acquire.claim()))
            .as("%s after its release", acquire)
            .isFalse();
      }
    }
  }

  private static final class ObservedMachine extends StateMachine<LockTable> {
    private final LockMachine machine = new LockMachine();
    private final AtomicReference<SimulatedLocks> observer;

    ObservedMachine(AtomicReference<SimulatedLocks> observer) {
      this.observer = observer;
    }

    @Override
    public LockTable emptyState() {
      return machine.emptyState();
    }

    @Override
    public CommandHandler<LockTable> commandHandler() {
      var handler = machine.commandHandler();
      return (context, table, command) -> {
        var effect = handler.handle(context, table, command);
        effect.newState().ifPresent(next -> observer.get().applied(next, command));
        return effect;
      };
    }

    @Override
    public QueryHandler<LockTable> queryHandler() {
      return machine.queryHandler();
    }
  }
}
