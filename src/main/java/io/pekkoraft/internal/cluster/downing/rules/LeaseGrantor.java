package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment.ProcessState;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A voter's side of the member leases. It grants one to each incarnation that its table does not
 * list as evicted, and remembers its grants only in memory. Times are nanoseconds since the node's
 * start.
 */
final class LeaseGrantor {
  private static final long FORGET_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  private final DowningSettings settings;
  private final DowningEnvironment environment;
  private final Map<Long, Grantee> grantees = new TreeMap<>();
  private final ConditionDurations<Link> cuts = new ConditionDurations<>();
  private Findings findings = Findings.NONE;
  private PlacementTable table;
  private LeaseQuorum quorum;
  private Set<Long> evicted = Set.of();

  /** When the grants of this voter's former process, or of former voters, have surely expired. */
  private long unknownGrantsExpireAt;

  /** After a pause of this voter, the members have until then to renew their leases. */
  private long noneOverdueUntil;

  /** A member that has sent a renewal, or that a renewal has named as a suspect. */
  private static final class Grantee {
    private Optional<Renewal> last = Optional.empty();
    private boolean isHolder;
    private boolean wasRunning;
    private long renewedAt;
    private long suspectedUntil;

    /** When the granted lease ends. From then on, the member may be evicted. */
    private long dueAt;

    /** When the member has surely stopped without a renewal: {@link #dueAt} plus the margins. */
    private long expiresAt;
  }

  LeaseGrantor(DowningSettings settings, DowningEnvironment environment) {
    this.settings = settings;
    this.environment = environment;
  }

  void onTable(PlacementTable next, LeaseQuorum voters, long now) {
    if (!voters.equals(quorum)) {
      unknownGrantsExpireAt = now + settings.nanosUntilStopped(settings.maxLeaseNanos());
    }
    table = next;
    quorum = voters;
    evicted =
        next.evictions().stream()
            .map(eviction -> eviction.node().uid())
            .collect(Collectors.toSet());
  }

  /** The members could not renew their leases here while this voter was paused. */
  void onResumed(long now) {
    noneOverdueUntil = now + settings.lease().toNanos();
    cuts.update(List.of(), now);
  }

  Grant onRenewal(int voter, Renewal renewal, long now) {
    var uid = renewal.from().uid();
    var leaseNanos = Grant.EVICTED;
    if (!evicted.contains(uid)) {
      leaseNanos = Math.min(renewal.leaseNanos(), settings.maxLeaseNanos());
      var grantee = grantee(uid);
      grantee.last = Optional.of(renewal);
      grantee.isHolder |= renewal.isHolder();
      grantee.renewedAt = now;
      extend(grantee, leaseNanos, now);
      renewal.suspects().forEach(suspect -> onSuspected(grantee(suspect), now));
    }
    return new Grant(
        table.id(),
        voter,
        uid,
        renewal.sentAt(),
        leaseNanos,
        table.version(),
        table.evictionCount(),
        quorum,
        findings);
  }

  private Grantee grantee(long uid) {
    return grantees.computeIfAbsent(uid, unknown -> new Grantee());
  }

  /**
   * The counterpart of {@link MemberLease#onNothingUnreachable}. The suspect's failure detector may
   * notice the partition later, for which it gets the time of one more lease.
   */
  private void onSuspected(Grantee suspect, long now) {
    if (!suspect.isHolder && now >= suspect.suspectedUntil) {
      extend(suspect, settings.maxLeaseNanos() + settings.lease().toNanos(), now);
    }
    suspect.suspectedUntil = now + DowningNode.RECENT_NANOS;
  }

  private void extend(Grantee grantee, long leaseNanos, long now) {
    grantee.dueAt = Math.max(grantee.dueAt, now + leaseNanos);
    grantee.expiresAt = Math.max(grantee.expiresAt, now + settings.nanosUntilStopped(leaseNanos));
  }

  /** Updates the findings that the grants carry. */
  void tick(long now) {
    grantees
        .values()
        .removeIf(
            grantee ->
                now - Math.max(grantee.expiresAt, grantee.suspectedUntil) > FORGET_AFTER_NANOS);
    var overdue = new ArrayList<Long>();
    var ended = new ArrayList<Long>();
    var uninformed = new ArrayList<Long>();
    var expired = new ArrayList<Long>();
    grantees.forEach(
        (uid, grantee) -> {
          var hasDeadline = grantee.isHolder || now < grantee.suspectedUntil;
          if (hasDeadline && now >= grantee.dueAt && now >= noneOverdueUntil) {
            overdue.add(uid);
          }
          if (hasDeadline
              && evicted.contains(uid)
              && now >= grantee.expiresAt
              && now >= unknownGrantsExpireAt) {
            expired.add(uid);
          }
          if (settings.trustRefusedConnections() && hasEnded(grantee)) {
            ended.add(uid);
          }
          if (grantee
              .last
              .filter(last -> last.evictionCount() < table.evictionCount())
              .isPresent()) {
            uninformed.add(uid);
          }
        });
    findings = new Findings(overdue, ended, expired, uninformed, cutLinks(now));
  }

  /** The transport takes a new process for ended while it still knows the former one. */
  private boolean hasEnded(Grantee grantee) {
    var state =
        grantee
            .last
            .map(last -> environment.processOf(last.from(), last.processUid()))
            .orElse(ProcessState.UNKNOWN);
    grantee.wasRunning |= state == ProcessState.RUNNING;
    return grantee.wasRunning && state == ProcessState.ENDED;
  }

  /** All cut links, as soon as one has been cut for as long as the leases of its ends last. */
  private List<Link> cutLinks(long now) {
    var leases = new LinkedHashMap<Link, Long>();
    for (var uid : grantees.keySet()) {
      recentRenewal(uid, now)
          .ifPresent(
              observer -> {
                for (var silent : observer.silent()) {
                  recentRenewal(silent, now)
                      .ifPresent(
                          subject ->
                              leases.put(
                                  Link.between(uid, silent),
                                  Math.max(observer.leaseNanos(), subject.leaseNanos())));
                }
              });
    }
    var hasLasted =
        cuts.update(leases.keySet(), now).entrySet().stream()
            .anyMatch(cut -> cut.getValue().toNanos() >= leases.get(cut.getKey()));
    return hasLasted ? List.copyOf(leases.keySet()) : List.of();
  }

  private Optional<Renewal> recentRenewal(long uid, long now) {
    return Optional.ofNullable(grantees.get(uid))
        .filter(
            grantee -> !evicted.contains(uid) && now - grantee.renewedAt < DowningNode.RECENT_NANOS)
        .flatMap(grantee -> grantee.last);
  }
}
