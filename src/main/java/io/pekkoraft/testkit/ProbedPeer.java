package io.pekkoraft.testkit;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * One real peer, whose other peers are played by probes of Pekko's test kit.
 *
 * <pre>{@code
 * TestProbe<Rpc> p2 = kit.createTestProbe();
 * var p1 = ProbedPeer.of(P1, Counter::new).withProbe(P2, p2.ref()).spawn(kit.system());
 *
 * p1.tell(new RequestVote(term(1), P2, index(0), term(0)));
 * p2.expectMessage(new VoteReply(term(1), P1, true));
 * assertThat(p1.persisted().votedFor()).contains(P2);
 * }</pre>
 *
 * <p>The peer is the actor that runs in production. It starts as a follower in a group that is
 * already founded, and its disk is in memory. Give the actor system {@code ManualTime.config()}, or
 * the peer starts elections in real time while the test runs. The probes receive each {@link Rpc}.
 * The peer's other messages, such as those of snapshots and leadership transfers, are lost.
 *
 * <p>Each method returns when the peer has handled all its messages, including those of timers that
 * have fired. If the peer has failed, for example because it saw two leaders in one term, they
 * throw an {@link AssertionError} with that cause until {@link #restart}. Use it from one thread.
 */
public final class ProbedPeer implements AutoCloseable {
  private static final String GROUP = "probed";

  private final ActorSystem<?> system;
  private final PeerId id;
  private final Supplier<? extends StateMachine<?>> machine;
  private final Map<PeerId, ActorRef<Rpc>> probes;
  private final PeerSettings settings;
  private final Configuration founders;
  private final RpcTranslation translation;
  private final ProbedJournal journal;
  private final SimulatedSnapshots snapshots = new SimulatedSnapshots(() -> false);

  /** A fixed seed gives each run of a test the same election timeouts. */
  private final SplittableRandom random = new SplittableRandom(1);

  private ProbedActor actor;

  private ProbedPeer(ActorSystem<?> system, Builder builder) {
    this.system = system;
    this.id = builder.id;
    this.machine = builder.machine;
    this.probes = Map.copyOf(builder.probes);
    this.settings =
        PeerSettings.create(
            builder.settings.withFallback(system.settings().config().getConfig("pekko-raft")));
    var incarnations = new TreeMap<PeerId, Incarnation>(Map.of(id, RpcTranslation.INCARNATION));
    probes.keySet().forEach(other -> incarnations.put(other, RpcTranslation.INCARNATION));
    this.founders = Configuration.of(incarnations.keySet()).withIncarnations(incarnations);
    this.translation =
        new RpcTranslation(SerializationExtension.get(system), machine.get().version());
    this.journal = new ProbedJournal(founders, builder.persisted, translation);
    start();
  }

  /**
   * Begins to describe a peer.
   *
   * @param machine creates the state machine; called again for each restart
   */
  public static Builder of(PeerId id, Supplier<? extends StateMachine<?>> machine) {
    return new Builder(id, machine);
  }

  /** The group, the disk and the settings with which a peer starts. */
  public static final class Builder {
    private final PeerId id;
    private final Supplier<? extends StateMachine<?>> machine;
    private final Map<PeerId, ActorRef<Rpc>> probes = new TreeMap<>();
    private Persisted persisted = Persisted.inTerm(Term.ZERO);
    private Config settings = ConfigFactory.empty();

    private Builder(PeerId id, Supplier<? extends StateMachine<?>> machine) {
      this.id = requireNonNull(id, "id must not be null");
      this.machine = requireNonNull(machine, "machine must not be null");
    }

    /**
     * Adds the voter {@code other} to the group. {@code probe} receives what the peer sends to it.
     *
     * @throws IllegalArgumentException if the group already has a peer with that id
     */
    public Builder withProbe(PeerId other, ActorRef<Rpc> probe) {
      requireNonNull(other, "other must not be null");
      requireNonNull(probe, "probe must not be null");
      if (other.equals(id) || probes.putIfAbsent(other, probe) != null) {
        throw new IllegalArgumentException(
            "The group already has a peer " + other + ". Give each probe an id of its own.");
      }
      return this;
    }

    /** Sets what the peer finds on its disk. By default, it is in term 0 and has an empty log. */
    public Builder withPersisted(Persisted state) {
      persisted = requireNonNull(state, "state must not be null");
      return this;
    }

    /**
     * Replaces settings of the actor system.
     *
     * @param overrides settings without the prefix {@code pekko-raft}
     */
    public Builder withSettings(Config overrides) {
      settings = requireNonNull(overrides, "overrides must not be null");
      return this;
    }

    /**
     * Starts the peer, and waits until it has read its disk.
     *
     * @throws IllegalArgumentException if a setting is invalid
     */
    public ProbedPeer spawn(ActorSystem<?> system) {
      return new ProbedPeer(requireNonNull(system, "system must not be null"), this);
    }
  }

  /**
   * Delivers a message of another peer.
   *
   * @throws IllegalArgumentException if the terms of entries decrease or exceed the leader's term
   */
  public void tell(Rpc message) {
    deliver(translation.toPeer(requireNonNull(message, "message must not be null")));
  }

  /** Delivers a message of a client, such as {@link ClientMessage.Propose}. */
  public void tell(ClientMessage message) {
    deliver(requireNonNull(message, "message must not be null"));
  }

  private void deliver(RaftMessage message) {
    actor.awaitIdle(); // The message must not overtake the effects of a timer that has fired.
    actor.tell(message);
    actor.awaitIdle();
  }

  /** The term, the vote and the log that a restart would find now. */
  public Persisted persisted() {
    actor.awaitIdle();
    return journal.persisted();
  }

  /** The peer's role, and the rest of what it has in memory, such as the commit index. */
  public RaftStatus status() {
    actor.awaitIdle();
    var status = new CompletableFuture<RaftStatus>();
    actor.tell(new ClientMessage.GetStatus(StubActorRef.of(system, status::complete)));
    return actor.await(status);
  }

  /** Lets no write finish until {@link #resumeDisk}, which shows what waits for the disk. */
  public void stallDisk() {
    actor.awaitIdle();
    journal.setStalled(true);
  }

  /** Finishes the stalled writes, and all later ones at once. */
  public void resumeDisk() {
    journal.setStalled(false);
    actor.awaitIdle();
  }

  /**
   * Crashes the peer, and starts it again from what it has {@linkplain #persisted persisted}.
   * Stalled writes are lost, and the disk works again.
   */
  public void restart() {
    actor.stop();
    start();
  }

  /** Stops the peer. It also stops with its actor system. */
  @Override
  public void close() {
    actor.stop();
  }

  private void start() {
    var clock = SystemClock.of(system);
    var environment =
        new PeerEnvironment(
            new NetworkOfProbes(),
            clock::nanoTime,
            () -> clock.wallMicros() / 1000,
            random.split(),
            () -> snapshots,
            event -> system.eventStream().tell(new EventStream.Publish<>(event)),
            RaftMetrics.NONE,
            PeerFailureDetector.UNKNOWN,
            MemoryBudget.unlimited(),
            /* whyClosed= */ Optional::empty,
            clock.isManual() ? Optional.of(ManualTimePeers.NONE_RUNNING) : Optional.empty());
    actor =
        new ProbedActor(
            system,
            PeerFactory.create(
                system, GROUP, id, founders, machine.get(), settings, environment, journal));
    while (status().role() == RaftStatus.Role.RECOVERING) {
      Thread.yield(); // Another actor reads the snapshot.
    }
  }

  private final class NetworkOfProbes implements PeerNetwork {
    @Override
    public void register(ActorRef<RaftMessage> self) {}

    @Override
    public void unregister() {}

    @Override
    public void send(PeerId to, PeerEnvelope envelope) {
      if (probes.containsKey(to)) {
        translation.toProbe(envelope.message()).ifPresent(probes.get(to)::tell);
      }
    }
  }
}
