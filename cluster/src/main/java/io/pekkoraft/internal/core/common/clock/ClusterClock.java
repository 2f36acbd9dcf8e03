package io.pekkoraft.internal.core.common.clock;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClockBaseline.Baseline;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Provides a node with the current wall-clock time, and determines whether that time can be
 * trusted.
 *
 * <p>Raft needs no wall clock, but the event store (the replicated journal) does. It assigns
 * timestamps and time-based offsets to events, restores to a point in time, expires old backups,
 * and erases deleted data by a deadline.
 *
 * <p>The machine's wall clock is not reliable enough for that. If it were a year ahead for only a
 * few seconds, backups would be deleted as expired, and the offsets, which never decrease, would
 * stay a year ahead. The monotonic clock does not jump, but it does not provide the date. This
 * class therefore checks the wall clock in two ways:
 *
 * <ol>
 *   <li><b>Against the other nodes.</b> The nodes that store data are the <em>time sources</em>,
 *       and each node requests their wall clocks about once a second. The <em>cluster time</em> is
 *       this node's own wall clock if a majority of the sources is within 400 ms of it. Otherwise
 *       it is the median of the sources, if a majority is within 400 ms of the median. Otherwise
 *       there is no cluster time. This check overrules a minority of wrong clocks.
 *   <li><b>Against the monotonic clock.</b> Most clocks may jump together, for example after a
 *       fault of their NTP server, and a single JVM has no other node to ask. {@link ClockBaseline}
 *       therefore extrapolates the earlier cluster time with the monotonic clock. The result is the
 *       <em>baseline time</em>, which normally follows a jump only after the new time has lasted
 *       for 15 minutes.
 * </ol>
 *
 * <p>A reading is <em>trusted</em> if there is a cluster time and it matches the baseline time.
 * Otherwise the reading is <em>uncertain</em>. Timestamps use the cluster time. Offsets, and other
 * decisions that cannot be undone, use the baseline time or require a trusted reading. For example,
 * node A in a cluster of three nodes reads these values:
 *
 * <pre>
 * true time   clock of A, B, C      cluster time   baseline time   trusted
 * 10:00       10:00  10:00  10:00   10:00          10:00           yes
 * 10:01       13:01  10:01  10:01   10:01          10:01           yes: A is overruled
 * 10:02       13:02  10:02  07:02   none           10:02           no: no majority
 * 10:03       13:03  13:03  13:03   13:03          10:03           no: a jump
 * 10:04       10:04  10:04  10:04   10:04          10:04           yes
 * </pre>
 *
 * <p>If all nodes start together with the same wrong time, both checks pass, and the wrong time is
 * trusted. docs/guarantees.md lists such limitations.
 *
 * <p>To compare clocks that were read at different moments, the code represents each clock by its
 * <em>origin</em>: its time minus this node's monotonic clock. The origin stays constant while a
 * clock runs normally, and changes when the clock jumps. Times are in microseconds unless their
 * names indicate another unit.
 *
 * <p>The class performs no I/O and has no timers. {@code ClockExchange} carries its messages
 * between nodes, in the pattern {@code sent = a.nanoTime(); report = b.report(); a.receive("b",
 * sent, report)}. Thread-safe.
 */
public final class ClusterClock implements Extension {
  /**
   * The bound on the difference between trusted readings that are taken at the same moment on any
   * two nodes.
   */
  public static final Duration MAX_SKEW = Duration.ofSeconds(1);

  /**
   * How long the cluster time must normally run without a further jump before a jump is
   * <em>accepted</em>, which means that the baseline time follows the jump and the time is trusted
   * again. A jump can be accepted immediately if the clocks return to a previous baseline time that
   * the node still remembers, or if they match a baseline time that other nodes have long used (see
   * {@link ClockBaseline}).
   */
  public static final Duration SETTLING_TIME = Duration.ofMinutes(15);

  /**
   * The maximum difference at which two clocks are considered to agree. Any two majorities have a
   * clock in common, so the cluster times of two nodes differ by at most twice this value, which is
   * below {@link #MAX_SKEW}.
   */
  static final long TOLERANCE_MICROS = 400_000;

  /**
   * The age at which a measurement of another node's clock is discarded. Old measurements become
   * inaccurate, because the monotonic clocks of two machines drift apart.
   */
  static final Duration MAX_SAMPLE_AGE = Duration.ofMinutes(1);

  /**
   * How long clock readings reuse a cached {@link Decision}. A jump of the wall clock causes a new
   * decision immediately.
   */
  private static final long MAX_DECISION_AGE_MICROS = 100_000;

  /**
   * The name of a setting for tests, which gives the initial {@linkplain #shiftWallClock shift} of
   * a node's wall clock.
   */
  private static final String SHIFT_SETTING = "pekko-raft-clock-shift";

  /**
   * The largest change of the wall clock's origin that is treated as measurement noise rather than
   * as a jump. The noise arises because the wall clock and the monotonic clock are read one after
   * the other.
   */
  private static final long NOISE_MICROS = 1000;

  private static final int MAX_READ_ATTEMPTS = 8;

  private static final ExtensionKey<ClusterClock> ID = new ExtensionKey<>(ClusterClock::create);

  private final LongSupplier wallMicros;
  private final LongSupplier nanoTime;

  /** An artificial error that is added to the wall clock. It is 0 except in tests. */
  private volatile long shiftMicros;

  /**
   * The cached result of the latest call of {@link #decide}. Every write to the event store reads
   * the time, and the cache lets most of those reads avoid the lock.
   */
  private volatile Decision decision;

  // The remaining fields are guarded by the monitor of this object.

  private final ClockBaseline baseline = new ClockBaseline();

  /**
   * At most one recent measurement of each time source's clock, by source name, as chosen by {@link
   * #moreUseful}. All keys are in {@link #otherSources}.
   */
  private final Map<String, Sample> samples = new HashMap<>();

  /**
   * The names of the time sources other than this node. Sources that are down still count when the
   * size of a majority is computed.
   */
  private Set<String> otherSources = Set.of();

  /** Whether this node's own wall clock counts towards a majority. */
  private boolean isSource;

  /**
   * The monotonic time at which this node last suspected that its machine had been suspended. A
   * suspension pauses the monotonic clock, so the round-trip time of a request that was sent before
   * this time cannot be measured, and its response is ignored.
   */
  private long samplesValidFrom = Long.MIN_VALUE;

  /**
   * The monotonic time since which no majority of the clocks has agreed, so that there has been no
   * cluster time. The value is meaningless while there is a cluster time.
   */
  private long majorityMissedSince;

  /**
   * A range of timestamps that were trusted when they were read, but later proved to be wrong. This
   * happens, for example, if all clocks jump a day ahead, the jump is accepted after 15 minutes,
   * and the clocks are then set back. Both bounds are inclusive, and are times as the wrong clocks
   * showed them.
   *
   * <p>The archive (the continuous backup) stores this record, so its components must not be
   * renamed.
   */
  public record RevokedRange(long firstMillis, long lastMillis) {}

  /**
   * The response of a time source to another node's request for its clock.
   *
   * @param baselines the sender's baselines. A baseline is an origin from which the baseline time
   *     is computed. The sender reports up to three baselines: its current baseline, the baseline
   *     from before the last accepted jump, and the origin after a jump that it has not accepted
   *     yet (see {@link ClockBaseline}). These origins are relative to the origin of the sender's
   *     wall clock, because the sender's monotonic clock is meaningless to the receiver
   */
  public record Report(long wallMicros, @JsonProperty("lines") ClockBaseline.State baselines) {}

  /**
   * A measurement of one node's wall clock. As in NTP, the time source is assumed to have read its
   * clock in the middle of the round trip.
   *
   * @param sentAt the monotonic time at which the request was sent
   * @param origin the source's wall clock minus this node's monotonic clock
   * @param error the maximum error of {@code origin}, which is half of the round-trip time
   * @param baselines the baselines that the source reported, converted to this node's monotonic
   *     clock
   */
  private record Sample(long sentAt, long origin, long error, ClockBaseline.State baselines) {
    /**
     * Returns true if the round trip was short enough for this sample to be used for the cluster
     * time. Imprecise samples are left out, so that a slow response never makes a correct clock
     * look wrong.
     */
    boolean isPrecise() {
      return error <= TOLERANCE_MICROS / 2;
    }

    /**
     * Returns true if the measured clock agrees with the origin {@code other}, even assuming the
     * worst-case measurement error.
     */
    boolean confirms(long other) {
      return Math.abs(origin - other) + error <= TOLERANCE_MICROS;
    }

    boolean isFresh(long now) {
      return now - sentAt <= MAX_SAMPLE_AGE.toNanos() / 1000;
    }
  }

  /**
   * The result of checking the wall clock against the other nodes and against the monotonic clock.
   * It holds corrections instead of absolute times, so that later readings can reuse it, and so
   * that a correct wall clock is returned unchanged. The components that are not described here are
   * explained at {@link Moment} and {@link ClusterClock#isInitialized}.
   *
   * @param madeAt the monotonic time of the check
   * @param wallOrigin the origin of this node's wall clock at the time of the check
   * @param clusterCorrection the value to add to the wall clock to obtain {@link Moment#micros}
   * @param baselineCorrection the value to add to the wall clock to obtain the baseline time
   */
  private record Decision(
      long madeAt,
      long wallOrigin,
      long clusterCorrection,
      long baselineCorrection,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted,
      boolean isInitialized) {
    long wallMicros() {
      return madeAt + wallOrigin;
    }
  }

  /**
   * A detailed reading of a {@link ClusterClock}, whose comment defines the cluster time and the
   * baseline time. All times are in microseconds since 1970. A <em>baseline</em> is the origin from
   * which the baseline time is computed, and is replaced when a jump is accepted (see {@link
   * ClockBaseline}).
   *
   * @param wallMicros this node's own wall clock, unchecked
   * @param micros the cluster time, or the baseline time if there is no cluster time
   * @param baselineMicros the baseline time, or the best estimate if the node has no baseline yet
   * @param baselineStart the baseline time at which the current baseline started, either when the
   *     nodes started or when the clocks jumped. Stored data can record this value to identify the
   *     baseline under which it was written
   * @param hasMajority whether a majority of the clocks agrees, so that there is a cluster time
   * @param isTrusted whether there is a cluster time and it matches the baseline time
   */
  public record Moment(
      long wallMicros,
      long micros,
      long baselineMicros,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted) {
    /** The {@link #baselineStart} of a node that has no baseline yet. */
    public static final long NO_BASELINE = 0;

    public ClockReading reading() {
      return new ClockReading(Math.floorDiv(micros, 1000), isTrusted);
    }
  }

  /**
   * Creates the clock for a single JVM, which is its own only time source.
   *
   * @param wallMicros returns the wall-clock time in microseconds since 1970. The time may jump in
   *     either direction
   */
  public ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime) {
    this(wallMicros, nanoTime, true);
  }

  private ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime, boolean isSource) {
    this.wallMicros = wallMicros;
    this.nanoTime = nanoTime;
    this.isSource = isSource;
    decide();
  }

  /**
   * Creates the clock for a cluster node. Its readings are uncertain (not trusted) until its time
   * sources have been set and a majority of them has confirmed the time.
   */
  public static ClusterClock ofClusterNode(LongSupplier wallMicros, LongSupplier nanoTime) {
    return new ClusterClock(wallMicros, nanoTime, false);
  }

  /**
   * Returns the clock of the given actor system. Its readings are uncertain (not trusted) at least
   * until {@code ClockExchange} has called {@link #setSources}.
   */
  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private static ClusterClock create(ActorSystem<?> system) {
    var machine = SystemClock.of(system);
    var clock = ofClusterNode(machine::wallMicros, machine::nanoTime);
    var config = system.settings().config();
    clock.shiftWallClock(
        config.hasPath(SHIFT_SETTING) ? config.getDuration(SHIFT_SETTING) : Duration.ZERO);
    return clock;
  }

  /**
   * Simulates a wrong wall clock in tests: from now on, {@code shift} is added to every reading of
   * this node's wall clock.
   */
  public void shiftWallClock(Duration shift) {
    shiftMicros = shift.toMillis() * 1000;
  }

  /** Returns the current time for use as a timestamp, together with whether it is trusted. */
  public ClockReading read() {
    return now().reading();
  }

  /**
   * Returns the baseline time in microseconds since 1970. The baseline time ignores a jump of the
   * clocks until the jump is accepted, which normally takes {@link #SETTLING_TIME}.
   */
  public long baselineMicros() {
    return now().baselineMicros();
  }

  public Moment now() {
    var last = decision;
    var monotonic = monotonicMicros();
    var wall = wall();
    if (Math.abs(wall - monotonic - last.wallOrigin()) > NOISE_MICROS
        || monotonic - last.madeAt() > MAX_DECISION_AGE_MICROS) {
      last = decide();
      wall = last.wallMicros();
    }
    return new Moment(
        wall,
        wall + last.clusterCorrection(),
        wall + last.baselineCorrection(),
        last.baselineStart(),
        last.hasMajority(),
        last.isTrusted());
  }

  /**
   * Returns the time at which any node first observed the current baseline, as a baseline time in
   * milliseconds since 1970. Returns the current time if there is no baseline yet.
   *
   * <p>Suppose that the clocks jump, the jump is accepted, and the clocks later return to the
   * original baseline. {@link Moment#baselineStart} is then the time of the return, whereas this
   * method still returns the time from before the jump.
   *
   * <p>Monotonic clocks have measured the whole period since the returned time, so that period has
   * really elapsed and is not the effect of a clock jump. The nodes pass the value on to each
   * other, so a rolling restart preserves it, and a simultaneous restart of all nodes resets it.
   */
  public synchronized long observedSinceMillis() {
    var now = decide();
    var present = now.wallMicros() + now.baselineCorrection();
    return Math.floorDiv(baseline.current().map(Baseline::observedSince).orElse(present), 1000);
  }

  /**
   * Returns the latest range of timestamps that were trusted but that this node or another running
   * node has since found to be wrong, or empty if no such range is known.
   */
  public synchronized Optional<RevokedRange> revokedRange() {
    decide();
    return baseline.revokedRange();
  }

  /**
   * Returns true if the node has a baseline, or has recent measurements of the clocks of a majority
   * of the time sources. Until then, {@link #baselineMicros} may be just the node's own unchecked
   * wall clock.
   */
  public boolean isInitialized() {
    return decision.isInitialized();
  }

  /**
   * Returns how long there has been no cluster time because no majority of the clocks agrees, or
   * empty if there is a cluster time now. The time before the clock was {@linkplain #isInitialized
   * initialized} is not counted.
   */
  public synchronized Optional<Duration> withoutMajority() {
    var now = decide();
    return now.hasMajority()
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(1000 * (now.madeAt() - majorityMissedSince)));
  }

  /**
   * Sets the time sources, which are the nodes whose clocks count toward a majority.
   *
   * @param others the names of the other time sources, including those that are down
   * @param isSource whether this node is itself a time source
   */
  public synchronized void setSources(Set<String> others, boolean isSource) {
    this.otherSources = Set.copyOf(others);
    this.isSource = isSource;
    samples.keySet().retainAll(others);
    decide();
  }

  public long nanoTime() {
    return nanoTime.getAsLong();
  }

  public synchronized Report report() {
    var now = decide();
    return new Report(now.wallMicros(), baseline.state().shifted(-now.wallOrigin()));
  }

  /**
   * Processes a report that has just arrived from a time source. The round-trip time is measured up
   * to this call.
   *
   * @param sentNanos the value of {@link #nanoTime} just before the report was requested
   */
  public synchronized void receive(String source, long sentNanos, Report report) {
    var now = decide().madeAt();
    var sentAt = Math.floorDiv(sentNanos, 1000);
    var error = (now - sentAt + 1) / 2;
    var origin = report.wallMicros() - (sentAt + error);
    var sample = new Sample(sentAt, origin, error, report.baselines().shifted(origin));
    if (otherSources.contains(source) && sentAt >= samplesValidFrom) {
      samples.merge(source, sample, ClusterClock::moreUseful);
      decide();
    }
  }

  /**
   * Chooses which of two samples from the same time source to keep. The newer sample is preferred,
   * unless it is imprecise and consistent with the older, precise sample.
   */
  private static Sample moreUseful(Sample old, Sample next) {
    var isConsistent = Math.abs(old.origin() - next.origin()) <= old.error() + next.error();
    return next.sentAt() < old.sentAt() || old.isPrecise() && !next.isPrecise() && isConsistent
        ? old
        : next;
  }

  /**
   * Checks the wall clock against the other nodes and against the monotonic clock, as the class
   * comment describes. Caches and returns the result.
   */
  private synchronized Decision decide() {
    var own = ownSample();
    var now = own.sentAt();
    if (decision != null
        && own.origin() - decision.wallOrigin() > TOLERANCE_MICROS
        && !baseline.matches(own.origin())) {
      // Either the wall clock has jumped ahead, or the monotonic clock was paused while the machine
      // was suspended. In the second case all samples are wrong, because their origins are relative
      // to the monotonic clock. The two cases look the same, so discard the samples and wait for
      // new responses.
      samples.clear();
      samplesValidFrom = now;
    }
    samples.values().removeIf(sample -> !sample.isFresh(now));
    var precise = samples.values().stream().filter(Sample::isPrecise).toList();
    var clusterOrigin =
        LongStream.concat(LongStream.of(own.origin()), median(precise, own).stream())
            .filter(origin -> isConfirmed(origin, precise, own))
            .findFirst();
    var isTrusted =
        baseline.update(now, clusterOrigin, precise.stream().map(Sample::baselines).toList());
    long baselineOrigin =
        baseline.current().map(Baseline::origin).orElseGet(() -> guessOrigin(own));
    if (decision == null || decision.hasMajority() || !decision.isInitialized()) {
      majorityMissedSince = now;
    }
    decision =
        new Decision(
            now,
            own.origin(),
            clusterOrigin.orElse(baselineOrigin) - own.origin(),
            baselineOrigin - own.origin(),
            baseline.current().map(Baseline::start).orElse(Moment.NO_BASELINE),
            clusterOrigin.isPresent(),
            isTrusted,
            baseline.current().isPresent() || isMajority(samples.size() + (isSource ? 1 : 0)));
    return decision;
  }

  /**
   * Returns the most likely origin of the true time, for use while the node has no baseline.
   * Imprecise samples are also used.
   */
  private long guessOrigin(Sample own) {
    var all = List.copyOf(samples.values());
    var agreeing =
        all.stream()
            .filter(it -> Math.abs(it.origin() - own.origin()) - it.error() <= TOLERANCE_MICROS);
    return isMajority(agreeing.count() + (isSource ? 1 : 0))
        ? own.origin()
        : median(all, own).orElse(own.origin());
  }

  /**
   * Reads the local wall clock and the monotonic clock together. Retries if the thread was paused
   * between the reads, because the pause would look like a jump of the wall clock.
   */
  private Sample ownSample() {
    for (var attempt = 1; ; attempt++) {
      var before = monotonicMicros();
      var wall = wall();
      var after = monotonicMicros();
      if (after - before <= NOISE_MICROS / 2 || attempt == MAX_READ_ATTEMPTS) {
        return new Sample(after, wall - after, 0, ClockBaseline.State.NONE);
      }
    }
  }

  /**
   * Returns the median origin of the time sources, or empty if there are no samples of any source.
   * With an even number of samples, the earlier of the two middle values is chosen, because a time
   * that is too late would permanently move the event store's offsets ahead.
   */
  private OptionalLong median(List<Sample> others, Sample own) {
    var origins =
        LongStream.concat(
                others.stream().mapToLong(Sample::origin),
                isSource ? LongStream.of(own.origin()) : LongStream.empty())
            .sorted()
            .toArray();
    return origins.length == 0
        ? OptionalLong.empty()
        : OptionalLong.of(origins[(origins.length - 1) / 2]);
  }

  private boolean isConfirmed(long origin, List<Sample> others, Sample own) {
    return isMajority(
        others.stream().filter(sample -> sample.confirms(origin)).count()
            + (isSource && own.confirms(origin) ? 1 : 0));
  }

  private boolean isMajority(long votes) {
    return 2 * votes > otherSources.size() + (isSource ? 1 : 0);
  }

  private long wall() {
    return wallMicros.getAsLong() + shiftMicros;
  }

  private long monotonicMicros() {
    return Math.floorDiv(nanoTime.getAsLong(), 1000);
  }
}
