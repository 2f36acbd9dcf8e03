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
 * The offset from which the next incremental export continues. An offset is the position of a write
 * in the order of all writes to the event store, and an incremental export contains only the writes
 * after a given offset. An export is written from a backup of the event store. A node determines
 * this offset before that backup starts, so the backup contains every write up to this offset.
 *
 * <p>The last offset in the backup cannot be used instead. Each event group (a Raft group that
 * stores a share of the entities) derives its offsets from the clock of its leader's node. A backup
 * briefly pauses the writes of all groups. After that pause, a group whose clock is behind may
 * still write an event below the backup's last offset, and neither this export nor the next would
 * contain the event.
 *
 * @param next the offset. Every event group has promised to assign only higher offsets to future
 *     writes
 */
public record ExportOffset(long next) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * The request with which {@code ctl export} asks a node for the offset.
   *
   * @param after the offset from which the current export continues, or empty if the export is not
   *     incremental
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  public record Request(Optional<Long> after) {}

  /**
   * Finds the highest offset of all event groups, and waits until every group has promised to write
   * only above that offset. The result fails with a {@link SequenceConflict} if the store detects
   * that the offset in the request is not part of its history, for example because a restore has
   * discarded the write with that offset.
   */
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
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                ExceptionCauses.unwrapped(failure) instanceof SequenceConflict
                    ? new SequenceConflict(
                        "The offset "
                            + offset
                            + " belongs to another store, or to writes that a restore has"
                            + " discarded. Begin again with --after 0.")
                    : failure));
  }

  private static CompletionStage<ExportOffset> whenPromised(EventClient client, long end) {
    return client
        .askAllGroups(slice -> Watch.until(slice, end), TIMEOUT)
        .thenCompose(answers ->
            answers.stream().allMatch(progress -> progress.watermark() >= end)
                ? CompletableFuture.completedStage(new ExportOffset(end))
                : whenPromised(client, end));
  }
}
