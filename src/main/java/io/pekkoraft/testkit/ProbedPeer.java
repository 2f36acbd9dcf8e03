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
import io.pekkoraft.internal.core.common.handler.HandlerMode;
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
 * Runs one real Raft peer, while probes of Pekko's test kit play the other peers of its group. A
 * test sends individual Raft messages to the peer, and checks the peer's replies and stored state.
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
 * <p>The peer is the same actor that runs in production. It starts as a follower in a group that
 * has already been bootstrapped, and its disk is kept in memory. Configure the actor system with
 * {@code ManualTime.config()}, because the peer otherwise starts elections in real time while the
 * test runs. The probes receive the messages that have an {@link Rpc} type. The peer's other
 * messages, such as those for snapshots and leadership transfers, are dropped.
 *
 * <p>Each method returns only after the peer has handled all its messages, including the messages
 * of timers that have fired. If the peer has failed, for example because it saw two leaders in one
 * term, every method except {@link #restart} and {@link #close} throws an {@link AssertionError}
 * with that cause until the peer is restarted. Use a {@code ProbedPeer} from one thread only.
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

  /**
   * The source of the peer's random numbers. The seed is fixed, so that each run of a test has the
   * same election timeouts.
   */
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
   * Returns a builder for a peer with the given id.
   *
   * @param machine creates the state machine, and is called again for each restart
   */
  public static Builder of(PeerId id, Supplier<? extends StateMachine<?>> machine) {
    return new Builder(id, machine);
  }

  /**
   * A builder that sets the other peers of the group, the initial content of the disk, and the
   * settings of a {@link ProbedPeer}.
   */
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
     * Adds the voter {@code other} to the group. The {@link Rpc} messages that the real peer sends
     * to {@code other} are delivered to {@code probe}.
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

    /**
     * Sets the term, vote and log that are on the peer's disk when it starts. By default, the peer
     * is in term 0 and has an empty log.
     */
    public Builder withPersisted(Persisted state) {
      persisted = requireNonNull(state, "state must not be null");
      return this;
    }

    /**
     * Overrides, for this peer, the Pekko Raft settings in the actor system's configuration.
     *
     * @param overrides the settings, without the prefix {@code pekko-raft}
     */
    public Builder withSettings(Config overrides) {
      settings = requireNonNull(overrides, "overrides must not be null");
      return this;
    }

    /**
     * Starts the peer, and waits until it has recovered its state from its disk.
     *
     * @throws IllegalArgumentException if a setting is unknown or out of range
     */
    public ProbedPeer spawn(ActorSystem<?> system) {
      return new ProbedPeer(requireNonNull(system, "system must not be null"), this);
    }
  }

  /**
   * Delivers a message from another peer, and waits until this peer has handled it.
   *
   * @throws IllegalArgumentException if the message has entries, and the first entry's term is
   *     older than {@code prevLogTerm} or the last entry's term is newer than the leader's term
   */
  public void tell(Rpc message) {
    deliver(translation.toPeer(requireNonNull(message, "message must not be null")));
  }

  /**
   * Delivers a client's message, such as {@link ClientMessage.Propose}, and waits until the peer
   * has handled it.
   */
  public void tell(ClientMessage message) {
    deliver(requireNonNull(message, "message must not be null"));
  }

  private void deliver(RaftMessage message) {
    // Wait first, so that the message does not overtake the effects of a timer that has already
    // fired.
    actor.awaitIdle();
    actor.tell(message);
    actor.awaitIdle();
  }

  /** Returns the term, vote and log that the peer would recover if it were restarted now. */
  public Persisted persisted() {
    actor.awaitIdle();
    return journal.persisted();
  }

  /** Returns the peer's in-memory status, such as its role and its commit index. */
  public RaftStatus status() {
    actor.awaitIdle();
    var status = new CompletableFuture<RaftStatus>();
    actor.tell(new ClientMessage.GetStatus(StubActorRef.of(system, status::complete)));
    return actor.await(status);
  }

  /**
   * Prevents journal writes from completing until {@link #resumeDisk} or {@link #restart} is
   * called. A test can use this to check that the peer does not send a reply before the
   * corresponding write is durable.
   */
  public void stallDisk() {
    actor.awaitIdle();
    journal.setStalled(true);
  }

  /**
   * Completes the writes that {@link #stallDisk} has delayed, and lets later writes complete
   * immediately.
   */
  public void resumeDisk() {
    journal.setStalled(false);
    actor.awaitIdle();
  }

  /**
   * Simulates a crash of the peer, and starts the peer again from the state that it has {@linkplain
   * #persisted persisted}. Stalled writes are lost, and the disk is no longer stalled.
   */
  public void restart() {
    actor.stop();
    start();
  }

  /**
   * Stops the peer. Calling this method is optional, because the peer also stops when its actor
   * system terminates.
   */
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
            /* secrets= */ () -> 0,
            () -> snapshots,
            event -> system.eventStream().tell(new EventStream.Publish<>(event)),
            RaftMetrics.NONE,
            PeerFailureDetector.UNKNOWN,
            MemoryBudget.unlimited(),
            /* whyClosed= */ Optional::empty,
            /* whyOutdated= */ Optional::empty,
            clock.isManual() ? Optional.of(ManualTimePeers.NONE_RUNNING) : Optional.empty(),
            // Each step of a test then includes the commands that the step commits.
            HandlerMode.IN_PLACE);
    actor =
        new ProbedActor(
            system,
            PeerFactory.create(
                system, GROUP, id, founders, machine.get(), settings, environment, journal));
    while (status().role() == RaftStatus.Role.RECOVERING) {
      // Poll until recovery is complete. An idle peer may still be recovering, because another
      // actor reads its snapshot.
      Thread.yield();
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
