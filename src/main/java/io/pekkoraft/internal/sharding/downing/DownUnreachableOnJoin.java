package io.pekkoraft.internal.sharding.downing;

import com.typesafe.config.Config;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.DownUnreachable;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.TooFewReachable;
import io.pekkoraft.internal.sharding.downing.DowningDecider.MemberView;
import io.pekkoraft.internal.util.RaftDispatchers;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.DowningProvider;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * A downing provider that downs unreachable members only while another node is waiting to join, or
 * this node's peers can't start without the shard coordinator. It runs if {@code
 * pekko.cluster.downing-provider-class} is empty or names this class. The library leaves that
 * setting empty, because by default Pekko lets a node join only if it has the same value as the
 * cluster.
 *
 * <p>This is sufficient for Raft peers, because no other node takes over the peers of a downed one.
 * Where the cluster has to take over work from a lost node, as with singletons and plain sharded
 * entities, use Pekko's split brain resolver instead.
 */
public final class DownUnreachableOnJoin extends DowningProvider {
  private static final String KEY = "sharding.down-unreachable-after";

  private final ActorSystem system;

  /** Called by Pekko through reflection. */
  public DownUnreachableOnJoin(ActorSystem system) {
    this.system = system;
  }

  /**
   * Starts downing on a cluster node whose application has not configured another downing provider.
   * To be called once.
   *
   * @param needsCoordinator whether this node waits for the shard coordinator to start its peers;
   *     called on any thread
   * @throws IllegalArgumentException when {@code pekko-raft.sharding.down-unreachable-after} is
   *     invalid
   */
  public static void startUnlessConfigured(
      org.apache.pekko.actor.typed.ActorSystem<?> system, BooleanSupplier needsCoordinator) {
    var config = system.settings().config();
    var provider = config.getString("pekko.cluster.downing-provider-class");
    if (provider.isEmpty() || provider.equals(DownUnreachableOnJoin.class.getName())) {
      var limit = limitOf(config.getConfig("pekko-raft"));
      system.systemActorOf(
          DowningActor.create(limit, needsCoordinator),
          "raft-down-unreachable-on-join",
          RaftDispatchers.PEERS);
    }
  }

  /**
   * The time for which unreachable members may block waiting nodes.
   *
   * @param raft the section {@code pekko-raft}
   * @throws IllegalArgumentException when the duration is not positive
   */
  static Duration limitOf(Config raft) {
    var limit = raft.getDuration(KEY);
    if (limit.isNegative() || limit.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft." + KEY + " = " + raft.getString(KEY) + ": it must be positive.");
    }
    return limit;
  }

  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  /** None: {@link #startUnlessConfigured} starts the actor, when the first entity type starts. */
  @Override
  public Option<Props> downingActorProps() {
    return Option.empty();
  }

  /**
   * Checks the cluster members periodically and acts on the decisions of {@link DowningDecider}. It
   * also stops this node when the others have downed it.
   */
  static final class DowningActor extends AbstractBehavior<DowningActor.Message> {
    private static final int POLLS_PER_LIMIT = 10;
    private static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

    private final Cluster cluster;
    private final DowningDecider downingDecider;
    private final Duration limit;

    /** The cluster role of the nodes with a store; empty if all nodes have a store. */
    private final String role;

    private String lastWarning = "";
    private long lastWarningAt;
    private boolean hadUnreachable;
    private boolean isDowned;

    sealed interface Message {}

    private record CheckMembers() implements Message {}

    private record Quarantined(ThisActorSystemQuarantinedEvent event) implements Message {}

    private DowningActor(
        ActorContext<Message> context, Duration limit, BooleanSupplier needsCoordinator) {
      super(context);
      context.setLoggerName(DowningActor.class);
      this.cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
      this.downingDecider =
          new DowningDecider(cluster.selfUniqueAddress(), limit.toNanos(), needsCoordinator);
      this.limit = limit;
      this.role = context.getSystem().settings().config().getString("pekko-raft.sharding.role");
      var quarantines =
          context.messageAdapter(ThisActorSystemQuarantinedEvent.class, Quarantined::new);
      context
          .getSystem()
          .eventStream()
          .tell(new EventStream.Subscribe<>(ThisActorSystemQuarantinedEvent.class, quarantines));
    }

    /**
     * @param limit how long unreachable members may block waiting nodes
     */
    static Behavior<Message> create(Duration limit, BooleanSupplier needsCoordinator) {
      Behavior<Message> behavior =
          Behaviors.setup(
              context ->
                  Behaviors.withTimers(
                      timers -> {
                        timers.startTimerWithFixedDelay(new CheckMembers(), pollInterval(limit));
                        return new DowningActor(context, limit, needsCoordinator);
                      }));
      return Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart());
    }

    private static Duration pollInterval(Duration limit) {
      var share = limit.dividedBy(POLLS_PER_LIMIT).plusMillis(1);
      return share.compareTo(MAX_POLL_INTERVAL) < 0 ? share : MAX_POLL_INTERVAL;
    }

    @Override
    public Receive<Message> createReceive() {
      return newReceiveBuilder()
          .onMessage(CheckMembers.class, checkMembers -> onCheckMembers())
          .onMessage(Quarantined.class, this::onQuarantined)
          .build();
    }

    private Behavior<Message> onCheckMembers() {
      var state = cluster.state();
      var hasUnreachable = !state.getUnreachable().isEmpty();
      if (hasUnreachable || hadUnreachable) {
        hadUnreachable = hasUnreachable;
        act(downingDecider.decide(members(state), System.nanoTime()));
      }
      return this;
    }

    private void act(DowningDecision decision) {
      if (decision instanceof DownUnreachable downUnreachable) {
        getContext()
            .getLog()
            .warn(
                "This node downs {}, because they were unreachable for at least {} ms, and {}. If a"
                    + " downed node is still running, its actor system terminates; restart it with"
                    + " its data directory.",
                downUnreachable.unreachable(),
                limit.toMillis(),
                blocked(downUnreachable.waiting()));
        downUnreachable.unreachable().forEach(cluster::down);
      } else if (decision instanceof TooFewReachable tooFewReachable) {
        warnThrottled(describe(tooFewReachable));
      }
    }

    private List<MemberView> members(CurrentClusterState state) {
      var unreachable = new HashSet<>(state.getUnreachable());
      return StreamSupport.stream(state.getMembers().spliterator(), false)
          .map(
              member ->
                  new MemberView(
                      member.uniqueAddress(),
                      member.status(),
                      !unreachable.contains(member),
                      role.isEmpty() || member.hasRole(role)))
          .toList();
    }

    private String blocked(SortedSet<Address> waiting) {
      return waiting.contains(cluster.selfAddress())
          ? cluster.selfAddress() + " can't start its peers without the shard coordinator"
          : waiting + " can't join";
    }

    private String describe(TooFewReachable tooFewReachable) {
      return blocked(tooFewReachable.waiting())
          + " while "
          + tooFewReachable.unreachable()
          + " are unreachable. Only "
          + tooFewReachable.reachable()
          + " of "
          + tooFewReachable.all()
          + " nodes can be reached. The others may be running, so this node does not down them."
          + " Start one of the unreachable nodes under its old address. Only if you are sure that"
          + " no unreachable node is running, restart all other nodes.";
    }

    private void warnThrottled(String warning) {
      var now = System.nanoTime();
      if (!warning.equals(lastWarning) || now - lastWarningAt > REPEAT_INTERVAL.toNanos()) {
        getContext().getLog().warn("{}", warning);
        lastWarning = warning;
        lastWarningAt = now;
      }
    }

    private Behavior<Message> onQuarantined(Quarantined message) {
      var by = message.event().remoteAddress();
      var isMember =
          members(cluster.state()).stream()
              .anyMatch(
                  member ->
                      member.address().equals(by.address()) && member.node().longUid() == by.uid());
      if (isMember && !isDowned) {
        isDowned = true;
        getContext()
            .getLog()
            .error(
                "{} has quarantined this node, usually because the cluster has downed it. This"
                    + " actor system terminates. Restart it with its data directory.",
                by.address());
        cluster.down(cluster.selfAddress());
      }
      return this;
    }
  }
}
