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
 * Tells an operator where stored offsets stand, for one status. Its methods run serializers, so
 * they may block. Not thread-safe.
 */
public final class OffsetInspector {
  private final EventClient client;
  private final PayloadCodec codec;
  private final Duration timeout;
  private final long nowMillis;
  private final boolean mayBeStale;

  /**
   * @param mayBeStale whether a deposed leader may answer, so that the reads need no quorum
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
   * @param showsData whether to show an offset that is no number or time, and so may name a person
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

  /** The milliseconds since a time; at least 1, because a lag of 0 means that nothing waits. */
  public long ageOf(long epochMillis) {
    return Math.max(1, nowMillis - epochMillis);
  }

  /**
   * The age of the oldest entry behind some positions. It is 0 only if there is none, and empty if
   * it is unknown.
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
    // Behind an offset that is no number, the entries may be processed or not.
    return backlog.waiting().stream()
        .filter(it -> it.timestamp() > 0 && it.position().offset().isPresent())
        .map(it -> ageOf(it.timestamp()))
        .max(Long::compare);
  }
}
