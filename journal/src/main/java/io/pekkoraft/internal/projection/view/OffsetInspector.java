package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimeBasedUUID;
import org.apache.pekko.persistence.query.TimestampOffset;

/**
 * Formats the stored offsets of projections and computes their lag, for the status that an operator
 * sees. In this class, an <em>entry</em> is an item that a projection processes, such as an event
 * or a change of a durable state.
 *
 * <p>An inspector reads the current time only once, so each status request needs a new inspector.
 * Its methods may block, because they run the application's serializers. This class is not
 * thread-safe.
 */
public final class OffsetInspector {
  private final EventClient client;
  private final PayloadCodec codec;
  private final Duration timeout;
  private final long nowMillis;
  private final boolean mayBeStale;

  /**
   * Creates an inspector that measures ages from the current time.
   *
   * @param mayBeStale true if the reads may return outdated data, so that they do not need a quorum
   */
  public OffsetInspector(
      ActorSystem<?> system, EventClient client, Duration timeout, boolean mayBeStale) {
    this.client = client;
    this.mayBeStale = mayBeStale;
    this.codec = new PayloadCodec(system);
    this.timeout = timeout;
    this.nowMillis = ClusterClock.get(system).read().millis();
  }

  /**
   * Returns a stored offset as text, or a placeholder if this node cannot deserialize it.
   *
   * @param showsData true to also show an offset that is neither a number nor a time. Such an
   *     offset may contain personal data
   */
  public String text(Payload stored, boolean showsData) {
    try {
      return ApplicationCode.call(() -> textOf(codec.decode(stored), showsData));
    } catch (ApplicationFailure e) {
      return "(unreadable on this node)";
    }
  }

  public static String textOf(Object offset, boolean showsData) {
    if (offset instanceof Sequence sequence) {
      return Long.toString(sequence.value());
    } else if (offset instanceof TimestampOffset time) {
      return time.timestamp().toString();
    } else if (offset instanceof TimeBasedUUID uuid) {
      return uuid.value().toString();
    }
    return showsData || offset instanceof Number ? PrintableText.of(offset) : "(hidden)";
  }

  /**
   * Returns the number of milliseconds since the given time. The result is at least 1, because a
   * lag of 0 means that no entry is waiting to be processed.
   */
  public long ageOf(long epochMillis) {
    return Math.max(1, nowMillis - epochMillis);
  }

  /**
   * Returns the lag of the given positions, each of which records how far a tag or a slice range is
   * processed. The lag is the age in milliseconds of the oldest entry that has not been processed.
   * The result is 0 only if the store reports no such entry, and empty if the lag is unknown.
   */
  public CompletionStage<Optional<Long>> lag(List<Position> positions) {
    if (positions.isEmpty()) {
      return completedStage(Optional.empty());
    }
    return client
        .findBacklog(positions, SourceBacklog.NOW, mayBeStale, timeout)
        .thenApply(this::lagOf)
        .exceptionally(silentGroup -> Optional.empty());
  }

  private Optional<Long> lagOf(SourceBacklog backlog) {
    if (backlog.isEmpty()) {
      return Optional.of(0L);
    }
    // Ignore entries with the timestamp 0, which means that their time is unknown. Also ignore
    // positions whose stored offset is not a Sequence, because it is unknown whether their entries
    // have been processed.
    return backlog.waiting().stream()
        .filter(it -> it.timestamp() > 0 && it.position().offset().isPresent())
        .map(it -> ageOf(it.timestamp()))
        .max(Long::compare);
  }
}
