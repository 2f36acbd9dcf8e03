package io.pekkoraft.internal.core.common.clock;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClusterClock.RevokedRange;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Detects jumps of the cluster time, which is the wall-clock time that a majority of the nodes that
 * store data confirms, and decides when to accept a jump. This class is a part of {@link
 * ClusterClock}, whose comment describes the overall design.
 *
 * <p>While time passes normally, the cluster time minus the monotonic clock is constant. That
 * difference is called the <em>origin</em> of the cluster time, and the <em>baseline</em> is the
 * origin that the node has accepted. If the current origin differs from the baseline by more than
 * 400 ms, the cluster time has jumped, and clock readings are not <em>trusted</em>.
 *
 * <p>A jump is either a fault or the correction of an earlier fault, and the two look the same.
 * Accepting a jump immediately would let a short fault do lasting harm. Never accepting it would
 * keep a wrong time forever. The new origin is therefore only a <em>candidate</em> until it has
 * lasted for the <em>settling time</em> of 15 minutes. For example, suppose that all clocks jump
 * three hours ahead at 10:00:
 *
 * <ul>
 *   <li>If the clocks are set back at 10:05, the candidate is dropped. No wrong reading was
 *       trusted.
 *   <li>Otherwise the candidate becomes the baseline at 10:15, and the readings from 13:15 on are
 *       trusted.
 *   <li>If the clocks are then set back at 11:00, they match the previous baseline, which is
 *       immediately trusted again. The readings from 13:15 to 14:00 are <em>revoked</em>, that is,
 *       recorded as wrong although they were trusted at the time.
 * </ul>
 *
 * Nothing is stored on disk, because the values of a monotonic clock are meaningless after the
 * process exits. Instead, the nodes exchange their {@link State}, so a restarted node adopts the
 * baseline of the other nodes.
 *
 * <p>Times are in microseconds, except for the bounds of a range of revoked readings, which are in
 * milliseconds. A parameter named {@code now} is always a reading of the monotonic clock. Not
 * thread-safe.
 */
public final class ClockBaseline {
  private static final long SETTLING_MICROS = ClusterClock.SETTLING_TIME.toNanos() / 1000;

  /**
   * The baseline that this node has accepted. It is empty until there is a cluster time or another
   * node reports a baseline, and never becomes empty again.
   */
  private Optional<Baseline> current = Optional.empty();

  /**
   * The baseline that was used before the last accepted jump. It is kept because the clocks may
   * still return to it. A baseline whose readings were revoked is normally not kept.
   */
  private Optional<Baseline> previous = Optional.empty();

  /**
   * The origin to which the cluster time has jumped, while that jump has not been accepted yet.
   * Always empty while the time is trusted.
   */
  private Optional<Baseline> candidate = Optional.empty();

  /**
   * The latest range of revoked readings that this node has determined itself or has received from
   * another node.
   */
  private Optional<Revocation> revocation = Optional.empty();

  /**
   * The latest time, according to the current baseline, at which a reading may have been trusted.
   * If the baseline is revoked, this value determines the end of the revoked range.
   */
  private long trustedUntil;

  /** Whether the last call of {@link #update} found the cluster time to be trusted. */
  private boolean isTrusted;

  /**
   * An origin of the cluster time, together with its history. The three timestamps are in
   * microseconds since 1970, and are computed as the monotonic clock plus this origin.
   *
   * @param origin the value to add to the monotonic clock to obtain the time
   * @param observedSince when any node first observed this origin. Nodes that agree on the origin
   *     adopt the earliest value, so the value also identifies the baseline across nodes
   * @param trustedSince when the settling time of this baseline is over. The first baseline after
   *     the nodes start has no settling time and is trusted immediately
   * @param start equal to {@code observedSince}, unless the clocks have switched to another
   *     baseline and later returned to this one. It is then the time of the return, so it
   *     distinguishes the readings before the switch from those after the return
   */
  public record Baseline(
      @JsonProperty("offset") long origin,
      @JsonProperty("since") long observedSince,
      @JsonProperty("certainSince") long trustedSince,
      long start) {
    Baseline withOrigin(long newOrigin) {
      return new Baseline(newOrigin, observedSince, trustedSince, start);
    }

    Baseline restartedAt(long now) {
      return new Baseline(origin, observedSince, trustedSince, now + origin);
    }

    boolean matches(long other) {
      return Math.abs(origin - other) <= ClusterClock.TOLERANCE_MICROS;
    }

    long age(long now) {
      return now + origin - observedSince;
    }

    /**
     * Returns this baseline with the history of another node's baseline merged in, if that node has
     * observed the same origin for at least as long. Otherwise returns this baseline unchanged.
     */
    Baseline mergedWith(Optional<Baseline> other) {
      return other
          .filter(it -> matches(it.origin) && it.observedSince <= observedSince)
          .map(it ->
              new Baseline(
                  origin,
                  it.observedSince,
                  Math.min(trustedSince, it.trustedSince),
                  it.observedSince < observedSince ? it.start : Math.max(start, it.start)))
          .orElse(this);
    }
  }

  /**
   * A range of revoked clock readings, in the form in which the nodes exchange it.
   *
   * @param number a sequence number that increases with each revocation. It is needed to determine
   *     the latest revocation, because the ranges themselves consist of wrong times
   */
  public record Revocation(long number, @JsonProperty("stretch") RevokedRange range) {
    Revocation mergedWith(Revocation other) {
      if (number != other.number) {
        return number > other.number ? this : other;
      }
      return new Revocation(
          number,
          new RevokedRange(
              Math.min(range.firstMillis(), other.range.firstMillis()),
              Math.max(range.lastMillis(), other.range.lastMillis())));
    }
  }

  /** The part of a {@link ClockBaseline} that a node reports to the other nodes. */
  public record State(
      @JsonProperty("line") Optional<Baseline> current,
      Optional<Baseline> previous,
      @JsonProperty("onProbation") Optional<Baseline> candidate,
      @JsonProperty("refutation") Optional<Revocation> revocation) {
    static final State NONE =
        new State(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /**
     * Returns this state with {@code by} added to all origins. An origin is relative to one node's
     * monotonic clock, which means nothing to other nodes. The sender of a state therefore makes
     * the origins relative to its wall clock, and the receiver makes them relative to its own
     * monotonic clock.
     */
    State shifted(long by) {
      return new State(
          current.map(it -> it.withOrigin(it.origin + by)),
          previous.map(it -> it.withOrigin(it.origin + by)),
          candidate.map(it -> it.withOrigin(it.origin + by)),
          revocation);
    }
  }

  ClockBaseline() {}

  Optional<Baseline> current() {
    return current;
  }

  boolean matches(long origin) {
    return current.filter(it -> it.matches(origin)).isPresent();
  }

  Optional<RevokedRange> revokedRange() {
    return revocation.map(Revocation::range);
  }

  State state() {
    return new State(current, previous, candidate, revocation);
  }

  /**
   * Updates the baseline with the latest measurements, and returns whether the cluster time is
   * trusted.
   *
   * @param clusterOrigin the origin of the cluster time, or empty if no majority of the clocks
   *     agrees
   * @param others the states of the other nodes, converted to this node's monotonic clock
   */
  boolean update(long now, OptionalLong clusterOrigin, List<State> others) {
    var oldestFirst =
        others.stream()
            .flatMap(other -> other.current().stream())
            .sorted(Comparator.comparingLong(it -> -it.age(now)))
            .toList();
    if (current.isEmpty()) {
      // Prefer the baseline of another node to the current cluster time, because the other nodes
      // may have observed a jump that happened before this node started.
      current = oldestFirst.stream().findFirst();
      if (current.isEmpty() && clusterOrigin.isPresent()) {
        var time = now + clusterOrigin.getAsLong();
        current = Optional.of(new Baseline(clusterOrigin.getAsLong(), time, time, time));
      }
      isTrusted = current.isPresent();
    }
    if (isTrusted) {
      trustedUntil = now + current.orElseThrow().origin();
    }
    if (clusterOrigin.isPresent() && !matches(clusterOrigin.getAsLong())) {
      replacement(now, clusterOrigin.getAsLong(), oldestFirst, others)
          .ifPresent(next -> switchTo(now, next));
    }
    isTrusted = clusterOrigin.isPresent() && matches(clusterOrigin.getAsLong());
    if (isTrusted) {
      // Adjust the baseline to the cluster time, so that it follows clock drift and the small
      // corrections of NTP.
      current = current.map(it -> it.withOrigin(clusterOrigin.getAsLong()));
      candidate = Optional.empty();
      trustedUntil = now + clusterOrigin.getAsLong();
    }
    others.forEach(this::learnFrom);
    return isTrusted;
  }

  /**
   * Updates the candidate after a jump, and returns the baseline to switch to, or empty if the jump
   * cannot be accepted yet. The result is the first of the following baselines that matches the
   * cluster time:
   *
   * <ol>
   *   <li>the previous baseline;
   *   <li>the baseline of another node, if it is at least as old as this node's baseline, has
   *       lasted for the settling time, or has the same {@link Baseline#observedSince} as this
   *       node's baseline. The last case occurs after this node's machine was suspended, because
   *       that pauses the monotonic clock and so changes the origin on this node only;
   *   <li>the candidate, once its settling time has passed.
   * </ol>
   */
  private Optional<Baseline> replacement(
      long now, long clusterOrigin, List<Baseline> oldestFirst, List<State> others) {
    var own = current.orElseThrow();
    var time = now + clusterOrigin;
    var settling =
        candidate
            .filter(it -> it.matches(clusterOrigin))
            .map(it -> it.withOrigin(clusterOrigin))
            .orElse(new Baseline(clusterOrigin, time, time + SETTLING_MICROS, time));
    for (var other : others) {
      settling = settling.mergedWith(other.candidate());
    }
    candidate = Optional.of(settling);
    // Nodes that have just started with wrong clocks must not overrule a node that observed the
    // jump.
    var established =
        oldestFirst.stream()
            .filter(it -> it.matches(clusterOrigin))
            .filter(it ->
                it.observedSince() == own.observedSince()
                    || it.age(now) >= Math.min(own.age(now), SETTLING_MICROS))
            .findFirst();
    return previous
        .filter(it -> it.matches(clusterOrigin))
        .or(() -> established)
        .or(() -> candidate.filter(it -> time >= it.trustedSince()))
        .map(it -> it.withOrigin(clusterOrigin));
  }

  private void switchTo(long now, Baseline next) {
    var old = current.orElseThrow();
    current = Optional.of(next);
    previous = Optional.empty();
    if (next.observedSince() == old.observedSince()) {
      // This is the same baseline with a different origin, for example because this node's machine
      // was suspended.
      return;
    }
    if (next.age(now) <= old.age(now)) {
      // Keep the old baseline, because the clocks may still return to it.
      previous = Optional.of(old);
    } else {
      // The clocks have returned to an older baseline, so the baseline that was used in between was
      // wrong. Revoke its readings.
      current = Optional.of(next.restartedAt(now));
      revoke(old);
    }
  }

  /**
   * Records that the readings that were trusted under the baseline {@code old} were wrong. If this
   * node knows that another node has already revoked the same baseline, the two ranges are merged.
   */
  private void revoke(Baseline old) {
    var skew = ClusterClock.MAX_SKEW.toMillis();
    var range = new RevokedRange(old.trustedSince() / 1000 - skew, trustedUntil / 1000 + skew);
    var number =
        revocation
            .map(it -> it.number() + (covers(it.range(), old.trustedSince() / 1000) ? 0 : 1))
            .orElse(1L);
    remember(new Revocation(number, range));
  }

  private static boolean covers(RevokedRange range, long millis) {
    return range.firstMillis() <= millis && millis <= range.lastMillis();
  }

  private void learnFrom(State other) {
    other.revocation().ifPresent(this::remember);
    if (other.current().filter(it -> matches(it.origin())).isPresent()) {
      current = current.map(it -> it.mergedWith(other.current()));
      previous = previous.or(other::previous);
    }
  }

  private void remember(Revocation next) {
    revocation = Optional.of(revocation.map(next::mergedWith).orElse(next));
  }
}
