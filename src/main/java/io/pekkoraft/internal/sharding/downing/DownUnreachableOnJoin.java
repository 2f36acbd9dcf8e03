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
 * while this node needs the shard coordinator to start its peers. The provider runs if {@code
 * pekko.cluster.downing-provider-class} is empty or names this class. The library leaves that
 * setting empty, because by default Pekko lets a node join only if the node and the cluster have
 * the same value for it.
 *
 * <p>Raft peers need no other downing, because no node takes over the peers of a downed node. Where
 * the cluster has to take over work from a lost node, as with singletons and plain sharded
 * entities, use Pekko's split brain resolver instead.
 */
public final class DownUnreachableOnJoin extends DowningProvider {
  private static final String TIMEOUT_KEY = "sharding.down-unreachable-after";

  private final ActorSystem system;

  /** Called by Pekko through reflection. */
  public DownUnreachableOnJoin(ActorSystem system) {
    this.system = system;
  }

  /**
   * Starts downing on a cluster node whose application has not configured another downing provider.
   * Call it once for each actor system.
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
      var timeout = downingTimeout(config.getConfig("pekko-raft"));
      system.systemActorOf(
          DowningActor.create(timeout, needsCoordinator),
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
  static Duration downingTimeout(Config raft) {
    var timeout = raft.getDuration(TIMEOUT_KEY);
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft."
              + TIMEOUT_KEY
              + " = "
              + raft.getString(TIMEOUT_KEY)
              + ": it must be positive.");
    }
    return timeout;
  }

  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  /**
   * Returns no props: {@link #startUnlessConfigured} starts the actor when the first entity type
   * starts.
   */
  @Override
  public Option<Props> downingActorProps() {
    return Option.empty();
  }

  /**
   * Checks the cluster members periodically and acts on the decisions of {@link DowningDecider}. It
   * also stops this node when another member has quarantined this node, usually after downing it.
   */
  static final class DowningActor extends AbstractBehavior<DowningActor.Message> {
    private static final int POLLS_PER_TIMEOUT = 10;
    private static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private final Cluster cluster;
    private final DowningDecider downingDecider;
    private final Duration timeout;

    /** The cluster role of the nodes with a store; empty if all nodes have a store. */
    private final String storeRole;

    private String lastWarning = "";
    private long lastWarningNanos;
    private boolean hadUnreachable;
    private boolean isDowned;

    sealed interface Message {}

    private record CheckMembers() implements Message {}

    private record Quarantined(ThisActorSystemQuarantinedEvent event) implements Message {}

    private DowningActor(
        ActorContext<Message> context, Duration timeout, BooleanSupplier needsCoordinator) {
      super(context);
      context.setLoggerName(DowningActor.class);
      this.cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
      this.downingDecider =
          new DowningDecider(cluster.selfUniqueAddress(), timeout.toNanos(), needsCoordinator);
      this.timeout = timeout;
      this.storeRole =
          context.getSystem().settings().config().getString("pekko-raft.sharding.role");
      var quarantines =
          context.messageAdapter(ThisActorSystemQuarantinedEvent.class, Quarantined::new);
      context
          .getSystem()
          .eventStream()
          .tell(new EventStream.Subscribe<>(ThisActorSystemQuarantinedEvent.class, quarantines));
    }

    /**
     * @param timeout how long unreachable members may block waiting nodes
     */
    static Behavior<Message> create(Duration timeout, BooleanSupplier needsCoordinator) {
      Behavior<Message> behavior =
          Behaviors.setup(
              context ->
                  Behaviors.withTimers(
                      timers -> {
                        timers.startTimerWithFixedDelay(new CheckMembers(), pollInterval(timeout));
                        return new DowningActor(context, timeout, needsCoordinator);
                      }));
      return Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart());
    }

    private static Duration pollInterval(Duration timeout) {
      var interval = timeout.dividedBy(POLLS_PER_TIMEOUT).plusMillis(1);
      return interval.compareTo(MAX_POLL_INTERVAL) < 0 ? interval : MAX_POLL_INTERVAL;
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
                "This node downs the members {}, because they have been unreachable for at least {}"
                    + " ms, and meanwhile {}. If a"
                    + " downed node is still running, its actor system terminates; restart it with"
                    + " its data directory.",
                downUnreachable.unreachable(),
                timeout.toMillis(),
                describeWaiting(downUnreachable.waiting()));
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
                      storeRole.isEmpty() || member.hasRole(storeRole)))
          .toList();
    }

    private String describeWaiting(SortedSet<Address> waiting) {
      return waiting.contains(cluster.selfAddress())
          ? "node " + cluster.selfAddress() + " can't start its peers without the shard coordinator"
          : "the nodes " + waiting + " can't join the cluster";
    }

    private String describe(TooFewReachable tooFewReachable) {
      return "The members "
          + tooFewReachable.unreachable()
          + " are unreachable, so "
          + describeWaiting(tooFewReachable.waiting())
          + ". Only "
          + tooFewReachable.reachable()
          + " of "
          + tooFewReachable.total()
          + " nodes can be reached, which is not a majority. The unreachable nodes may still be"
          + " running, so this node does not down them. Start one of them under its old address. If"
          + " none of them can be started, make sure that none is still running, and then restart"
          + " all other nodes.";
    }

    private void warnThrottled(String warning) {
      var now = System.nanoTime();
      if (!warning.equals(lastWarning) || now - lastWarningNanos > WARNING_INTERVAL.toNanos()) {
        getContext().getLog().warn("{}", warning);
        lastWarning = warning;
        lastWarningNanos = now;
      }
    }

    private Behavior<Message> onQuarantined(Quarantined message) {
      var quarantinedBy = message.event().remoteAddress();
      var isMember =
          members(cluster.state()).stream()
              .anyMatch(
                  member ->
                      member.address().equals(quarantinedBy.address())
                          && member.node().longUid() == quarantinedBy.uid());
      if (isMember && !isDowned) {
        isDowned = true;
        getContext()
            .getLog()
            .error(
                "Node {} has quarantined this node ({}), usually because the cluster has downed"
                    + " this node. This actor system terminates. Restart the node with the same"
                    + " data directory.",
                quarantinedBy.address(),
                cluster.selfAddress());
        cluster.down(cluster.selfAddress());
      }
      return this;
    }
  }
}
