package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The offset from which the next incremental export continues. A node finds it before the export's
 * backup begins, so that backup has every write up to this offset.
 *
 * <p>The last offset in the backup would not do. If the pause of the writers ends by its timer, a
 * group whose clock is behind may still write below that offset, and no export would have the
 * event.
 *
 * @param next all groups have promised to write only above this offset
 */
public record ExportOffset(long next) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * @param after the offset from which this export continues; empty unless it is incremental
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  public record Request(Optional<Long> after) {}

  /** Fails with a {@link SequenceConflict} if the offset of the request is from another history. */
  public static CompletionStage<ExportOffset> find(EventClient client, Request request) {
    return request
        .after()
        .<CompletionStage<?>>map(offset -> requireOfThisHistory(client, offset))
        .orElse(CompletableFuture.completedStage(null))
        .thenCompose(checked -> client.askAllGroups(Watch::end, TIMEOUT))
        .thenApply(ends -> ends.stream().mapToLong(GroupProgress::lastOffset).max().orElseThrow())
        .thenCompose(end -> whenPromised(client, end));
  }

  private static CompletionStage<?> requireOfThisHistory(EventClient client, long offset) {
    var any = new Feed(Feed.Kind.IDS, "");
    var check =
        new Fetch(Offsets.sliceOf(offset), any, SequenceRange.ALL, offset, offset, offset, 0);
    return client
        .ask(check, TIMEOUT)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedStage(
                    ExceptionCauses.unwrapped(failure) instanceof SequenceConflict
                        ? new SequenceConflict(
                            "The offset "
                                + offset
                                + " is of another store, or of writes that a restore has discarded."
                                + " Begin again with --after 0.")
                        : failure));
  }

  private static CompletionStage<ExportOffset> whenPromised(EventClient client, long end) {
    return client
        .askAllGroups(slice -> Watch.until(slice, end), TIMEOUT)
        .thenCompose(
            answers ->
                answers.stream().allMatch(progress -> progress.watermark() >= end)
                    ? CompletableFuture.completedStage(new ExportOffset(end))
                    : whenPromised(client, end));
  }
}
