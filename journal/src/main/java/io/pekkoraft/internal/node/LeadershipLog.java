package io.pekkoraft.internal.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An actor that logs in which event groups (the Raft groups of the event store) this node has
 * become the leader or has stepped down. It writes one line for all changes within {@link
 * #INTERVAL}, because the failure of a single node can change the leaders of many groups.
 */
final class LeadershipLog {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipLog.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_NAMES = 8;

  private final int groups;
  private final TimerScheduler<Object> timers;
  private final Map<String, PeerId> leaders = new HashMap<>();
  private final Set<String> gained = new TreeSet<>();
  private final Set<String> lost = new TreeSet<>();

  private enum Tick {
    WRITE
  }

  private LeadershipLog(int groups, TimerScheduler<Object> timers) {
    this.groups = groups;
    this.timers = timers;
  }

  static Behavior<Object> create(int groups) {
    return Behaviors.setup(context -> {
      var subscribe = new EventStream.Subscribe<>(RoleChanged.class, context.getSelf().narrow());
      context.getSystem().eventStream().tell(subscribe);
      return Behaviors.withTimers(timers -> {
        var log = new LeadershipLog(groups, timers);
        return Behaviors.receive(Object.class)
            .onMessage(RoleChanged.class, log::onRoleChanged)
            .onMessageEquals(Tick.WRITE, log::write)
            .build();
      });
    });
  }

  private Behavior<Object> onRoleChanged(RoleChanged event) {
    if (event.role() == Role.LEADER && PlacementTable.numberOf(event.group()).isPresent()) {
      leaders.put(event.group(), event.peer());
      gained.add(event.group());
    } else if (leaders.remove(event.group(), event.peer())) {
      lost.add(event.group());
    } else {
      return Behaviors.same();
    }
    if (!timers.isTimerActive(Tick.WRITE)) {
      timers.startSingleTimer(Tick.WRITE, INTERVAL);
    }
    return Behaviors.same();
  }

  private Behavior<Object> write() {
    LOG.info(
        "This node leads {} of the {} event groups. In the last {} s, it was elected in {} and"
            + " stepped down in {}.",
        leaders.size(),
        groups,
        INTERVAL.toSeconds(),
        describe(gained),
        describe(lost));
    gained.clear();
    lost.clear();
    return Behaviors.same();
  }

  private static String describe(Set<String> changed) {
    if (changed.isEmpty()) {
      return "none";
    }
    return changed.size() > MAX_NAMES ? changed.size() + " groups" : String.join(", ", changed);
  }
}
