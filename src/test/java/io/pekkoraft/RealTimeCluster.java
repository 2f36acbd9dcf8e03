package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClientMessage.GetStatus;
import io.pekkoraft.ClientMessage.Propose;
import io.pekkoraft.internal.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.protocol.Envelope;
import io.pekkoraft.internal.protocol.PeerNetwork;
import io.pekkoraft.internal.runtime.PeerFactory;
import io.pekkoraft.internal.snapshot.SnapshotStore;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * A group of peers that run as actors with real timers, not in the simulator. Tests can crash and
 * isolate the peers. {@link #close} fails if two peers have applied different commands at the same
 * index.
 */
final class RealTimeCluster {
  private static final AtomicLong GROUP_COUNTER = new AtomicLong();
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ActorTestKit kit;
  private final String group = "lab-" + GROUP_COUNTER.incrementAndGet();
  private final SortedSet<PeerId> ids;
  private final RaftSettings settings;
  private final Map<PeerId, ActorRef<RaftMessage>> running = new ConcurrentHashMap<>();
  private final Map<PeerId, List<String>> applied = new ConcurrentHashMap<>();
  private final Map<Long, String> commandsByIndex = new ConcurrentSkipListMap<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final Set<PeerId> isolated = ConcurrentHashMap.newKeySet();
  private final TestProbe<StatusReply<Integer>> replies;

  RealTimeCluster(ActorTestKit kit, int size) {
    this.kit = kit;
    // Long timeouts, so that a pause on a busy machine does not cause an election.
    this.settings =
        TestSettings.of(
            kit.system(),
            "election-timeout { min = 800ms, max = 1600ms }, leadership.disk-timeout = 10s");
    this.replies = kit.createTestProbe();
    var names = new String[size];
    for (var i = 0; i < size; i++) {
      names[i] = "p" + (i + 1);
    }
    this.ids = PeerId.setOf(names);
    ids.forEach(this::start);
  }

  private final class RecordingStateMachine extends StateMachine<Integer> {
    private final PeerId peer;
    private final List<String> commands = new CopyOnWriteArrayList<>();
    private long lastApplied;

    private RecordingStateMachine(PeerId peer) {
      this.peer = peer;
      applied.put(peer, commands);
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, count, command) -> {
        var index = context.index().value();
        var name = ((Mark) command).name();
        var other = commandsByIndex.putIfAbsent(index, name);
        if (other != null && !other.equals(name)) {
          violations.add(
              peer
                  + " applied "
                  + name
                  + " at index "
                  + index
                  + ", but another peer applied "
                  + other);
        }
        if (index <= lastApplied) {
          violations.add(peer + " applied index " + index + " after index " + lastApplied);
        }
        lastApplied = index;
        commands.add(name);
        return Effect().persist(count + 1).thenReply(count + 1);
      };
    }
  }

  private final class PartitionableNetwork implements PeerNetwork {
    private final PeerId from;

    private PartitionableNetwork(PeerId from) {
      this.from = from;
    }

    @Override
    public void register(ActorRef<RaftMessage> self) {
      running.put(from, self);
    }

    @Override
    public void unregister() {}

    @Override
    public void send(PeerId to, Envelope envelope) {
      var peer = running.get(to);
      if (peer != null && !isolated.contains(from) && !isolated.contains(to)) {
        peer.tell(envelope);
      }
    }
  }

  SortedSet<PeerId> peers() {
    return ids;
  }

  void start(PeerId id) {
    var environment =
        new PeerEnvironment(
            new PartitionableNetwork(id),
            System::nanoTime,
            new SplittableRandom(id.hashCode()),
            RealTimeCluster::noSnapshots,
            event -> {});
    var peer =
        kit.<RaftMessage>spawn(
            PeerFactory.create(
                group,
                id,
                Configuration.of(ids),
                new RecordingStateMachine(id),
                settings,
                environment,
                () -> 0),
            RaftDispatchers.PEERS);
    running.put(id, peer);
  }

  private static SnapshotStore noSnapshots() {
    throw new UnsupportedOperationException(
        "RealTimeCluster has no snapshots. Use fewer commands, so that none is due.");
  }

  /** Stops a peer; its persisted events remain. */
  void crash(PeerId id) {
    var peer = running.remove(id);
    if (peer != null) {
      kit.stop(peer);
    }
  }

  void restart(PeerId id) {
    crash(id);
    start(id);
  }

  void isolate(PeerId id) {
    isolated.add(id);
  }

  void heal(PeerId id) {
    isolated.remove(id);
  }

  RaftStatus status(PeerId id) {
    var probe = kit.<RaftStatus>createTestProbe();
    running.get(id).tell(new GetStatus(probe.getRef()));
    // Shorter than TIMEOUT, so that await can try again if the peer has stopped.
    return probe.receiveMessage(Duration.ofSeconds(3));
  }

  /** Waits until all connected peers follow one leader. */
  PeerId awaitLeader() {
    return await(
        "a leader",
        () -> {
          var connected = connected();
          var leaders = connected.stream().map(this::status).filter(RaftStatus::isLeader).toList();
          assertThat(leaders).as("leaders").isNotEmpty();
          var newest = leaders.stream().max((a, b) -> a.term().compareTo(b.term())).orElseThrow();
          for (var id : connected) {
            assertThat(status(id).leader()).as("leader of " + id).contains(newest.id());
          }
          return newest.id();
        });
  }

  private List<PeerId> connected() {
    return ids.stream().filter(id -> running.containsKey(id) && !isolated.contains(id)).toList();
  }

  TestProbe<StatusReply<Integer>> propose(PeerId id, String command) {
    var reply = kit.<StatusReply<Integer>>createTestProbe();
    running.get(id).tell(new Propose<>(new Mark(command), reply.getRef()));
    return reply;
  }

  /** Proposes the command to the current leader until {@code count} peers have applied it. */
  void replicate(String command, int count) {
    await(
        command + " applied by " + count,
        () -> {
          if (appliedBy(command) >= count) {
            return true;
          }
          var leader =
              connected().stream().filter(id -> status(id).isLeader()).findFirst().orElseThrow();
          if (!applied.get(leader).contains(command)) {
            running.get(leader).tell(new Propose<>(new Mark(command), replies.getRef()));
          }
          await(Duration.ofSeconds(5), () -> assertThat(appliedBy(command)).isEqualTo(count));
          return true;
        });
  }

  void awaitApplied(String command, int count) {
    await(TIMEOUT, () -> assertThat(appliedBy(command)).isEqualTo(count));
  }

  /** The number of running peers that have applied {@code command}. */
  long appliedBy(String command) {
    return applied.entrySet().stream()
        .filter(e -> running.containsKey(e.getKey()) && e.getValue().contains(command))
        .count();
  }

  List<String> applied(PeerId id) {
    return applied.get(id);
  }

  /** Waits until all running peers have applied the same commands. */
  void awaitAgreement() {
    await(
        TIMEOUT,
        () -> {
          var states = running.keySet().stream().map(id -> List.copyOf(applied.get(id)));
          assertThat(states.distinct()).hasSize(1);
        });
  }

  void close() {
    List.copyOf(running.keySet()).forEach(this::crash);
    assertThat(violations).isEmpty();
  }

  <T> T await(String description, Supplier<T> condition) {
    return kit.createTestProbe(description.replaceAll("[^a-zA-Z0-9]", "-"))
        .awaitAssert(TIMEOUT, Duration.ofMillis(10), condition::get);
  }

  private void await(Duration timeout, Runnable assertion) {
    kit.createTestProbe()
        .awaitAssert(
            timeout,
            Duration.ofMillis(5),
            () -> {
              assertion.run();
              return true;
            });
  }
}
