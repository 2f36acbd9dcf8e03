package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.pattern.StatusReply;

/**
 * A fault injector that {@link Chaos} uses to subject a simulated group to random membership
 * changes, new peers, lost disks, and messages of another group.
 *
 * <p>A disk is normally lost only if the group keeps a quorum of undamaged peers, that is, peers
 * that still have their disk, their whole log and their snapshot. The exception is the rare event
 * {@code LOST_QUORUM}, which destroys the quorum on purpose. After that event, further calls of
 * {@link #inject()} do nothing.
 */
final class MembershipChurn {
  private static final int MAX_NEW_PEERS = 3;
  private static final Duration MAX_DOWNTIME = Duration.ofSeconds(1);

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Map<Event, Double> probabilities = new EnumMap<>(Event.class);
  private int newPeers;
  private boolean hasLostQuorum;

  /**
   * The membership changes in flight, each as a supplier of its reply. No disk loss is injected
   * while a change is in flight.
   */
  private final List<Supplier<Optional<StatusReply<VersionedConfiguration>>>> changesInFlight =
      new ArrayList<>();

  private enum Event {
    /** Adds, removes, promotes or demotes peers. */
    CHANGE,
    /** Starts a new peer, which a later membership change may add to the group. */
    NEW_PEER,
    /** Restarts a peer with an empty disk. */
    LOST_DISK,
    /**
     * Restarts all peers but one with empty disks, so that the group loses its quorum permanently.
     */
    LOST_QUORUM,
    /** Delivers messages of another group whose peers have the same ids as the simulated peers. */
    OTHER_GROUP
  }

  MembershipChurn(Cluster cluster, SplittableRandom random) {
    this.cluster = cluster;
    this.random = random;
    var withoutChurn = random.nextBoolean();
    for (var event : Event.values()) {
      probabilities.put(event, withoutChurn ? 0 : random.nextDouble() / 2);
    }
    probabilities.put(Event.LOST_QUORUM, random.nextInt(8) == 0 ? 0.02 : 0);
  }

  static Set<String> eventNames() {
    return Arrays.stream(Event.values()).map(Enum::name).collect(Collectors.toSet());
  }

  void inject() {
    if (hasLostQuorum) {
      return;
    }
    for (var event : Event.values()) {
      if (probabilities.get(event) > 0 && random.nextDouble() < probabilities.get(event)) {
        inject(event);
      }
    }
  }

  private void inject(Event event) {
    switch (event) {
      case CHANGE -> requestChange();
      case NEW_PEER -> {
        if (newPeers < MAX_NEW_PEERS) {
          count(event);
          cluster.join(PeerId.of("n" + ++newPeers));
        }
      }
      case LOST_DISK -> {
        var victim = oneOf(cluster.peers());
        if (canLoseData(victim)) {
          count(event);
          replaceDisk(victim);
        }
      }
      case LOST_QUORUM -> {
        changesInFlight.removeIf(change -> change.get().isPresent());
        var survivor = oneOf(cluster.peers());
        if (changesInFlight.isEmpty() && cluster.oracles().disks().isFounderWithData(survivor)) {
          count(event);
          replaceAllDisksExcept(survivor);
        }
      }
      case OTHER_GROUP -> {
        count(event);
        cluster.receiveFromOtherGroup(oneOf(cluster.peers()));
      }
    }
  }

  /**
   * Returns true if {@code victim} may lose data now. Among other conditions, the group must keep a
   * quorum of undamaged peers, and no membership change that this class has requested may still be
   * waiting for its reply.
   */
  boolean canLoseData(PeerId victim) {
    changesInFlight.removeIf(change -> change.get().isPresent());
    // Allow no further loss after the quorum has been destroyed, because only the surviving peer
    // still has the group's data and configuration.
    return !hasLostQuorum
        && changesInFlight.isEmpty()
        && cluster.oracles().configurations().canLoseDisk(victim);
  }

  private void replaceAllDisksExcept(PeerId survivor) {
    hasLostQuorum = true;
    for (var victim : cluster.peers()) {
      if (!victim.equals(survivor)) {
        replaceDisk(victim);
      }
    }
  }

  private void replaceDisk(PeerId victim) {
    cluster.loseDisk(victim);
    var downtime = Duration.ofNanos(random.nextLong(MAX_DOWNTIME.toNanos()));
    cluster.later(downtime, () -> cluster.start(victim));
  }

  private void count(Event event) {
    cluster.coverage().count(Coverage.Kind.FAULT, event.name());
  }

  /**
   * Requests a random membership change from the latest leader. A random peer is asked instead one
   * time in ten, and if no leader has been elected yet.
   */
  private void requestChange() {
    var receiver =
        random.nextInt(10) == 0
            ? oneOf(cluster.peers())
            : cluster.lastLeader().orElseGet(() -> oneOf(cluster.peers()));
    cluster
        .status(receiver)
        .filter(status -> !status.configuration().configuration().voters().isEmpty())
        .ifPresent(this::requestRandomChange);
  }

  private void requestRandomChange(RaftStatus status) {
    count(Event.CHANGE);
    var configuration = status.configuration().configuration();
    var add = new TreeSet<PeerId>();
    var remove = new TreeSet<PeerId>();
    var learners = new TreeSet<PeerId>();
    var unchosen = new ArrayList<>(cluster.peers());
    for (var i = 1 + random.nextInt(3); i > 0 && !unchosen.isEmpty(); i--) {
      var peer = unchosen.remove(random.nextInt(unchosen.size()));
      // The set "add" is listed twice, so that it is chosen twice as often as each other set.
      oneOf(List.of(add, add, remove, learners)).add(peer);
    }
    remove.retainAll(configuration.peers());
    add.removeAll(configuration.voters());
    learners.removeAll(configuration.learners());
    keepAtLeastTwoVoters(configuration, add, remove, learners);
    var change = new MembershipChange(add, remove, learners, status.configuration().version());
    if (isSafeToRequest(configuration, change)) {
      changesInFlight.add(cluster.admin().change(status.id(), change));
    }
  }

  private boolean isSafeToRequest(Configuration configuration, MembershipChange change) {
    try {
      return cluster.oracles().configurations().hasQuorum(configuration.changedBy(change));
    } catch (ChangeRefused refused) {
      return true; // The leader will reject this change, so requesting it is harmless.
    }
  }

  private static void keepAtLeastTwoVoters(
      Configuration configuration,
      SortedSet<PeerId> add,
      SortedSet<PeerId> remove,
      SortedSet<PeerId> learners) {
    var remainingVoters = new TreeSet<>(configuration.voters());
    remainingVoters.addAll(add);
    remainingVoters.removeAll(remove);
    remainingVoters.removeAll(learners);
    if (remainingVoters.size() < 2) {
      remove.clear();
      learners.removeAll(configuration.voters());
    }
  }

  private <T> T oneOf(Collection<T> elements) {
    return elements.stream().skip(random.nextInt(elements.size())).findFirst().orElseThrow();
  }
}
