package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.Stages;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.ConsistentCut;
import io.pekkoraft.internal.recovery.export.Line.Selection;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.replica.PinnedHandle.Page;
import io.pekkoraft.internal.store.schema.GroupContent;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Writes one export for the command line. Between its {@link Line}s are empty lines, which show
 * that the node is at work. After a failure, the last line has the field {@link #FAILURE}.
 *
 * @param out sets the pace by blocking, and cancels the export by throwing
 */
public record Exporter(
    ActorSystem<?> system, EventClient client, Selection selection, OutputStream out) {
  public static final String MEDIA_TYPE = "application/vnd.pekko-raft.export";
  public static final String FAILURE = "failure";

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final ObjectMapper JSON =
      LineJson.builder()
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET, StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
          .build();

  /** Blocks until the export has ended, and its read handles are released. */
  public void run() {
    try {
      selection.after().ifPresent(this::requireOfThisHistory);
      var lines = new Lines(selection, settledOffset(), this::write);
      var data = BackupNode.get(system).eventGroups().orElseThrow();
      try (var cut = Stages.await(ConsistentCut.take(data, SystemClock.of(system)))) {
        lines.write(
            ClusterClock.get(system).read().instant(),
            () ->
                IntStream.range(0, cut.positions().size()).mapToObj(index -> content(cut, index)));
      }
    } catch (RuntimeException e) {
      write(Map.of(FAILURE, Causes.reasonOf(e)));
    }
    showLife();
  }

  private void requireOfThisHistory(long offset) {
    var any = new Feed(Feed.Kind.IDS, "");
    var check =
        new Fetch(Offsets.sliceOf(offset), any, SequenceRange.ALL, offset, offset, offset, 0);
    try {
      await(client.ask(check, TIMEOUT));
    } catch (SequenceConflict e) {
      throw new IllegalArgumentException(
          "The offset "
              + offset
              + " is of another store, or of writes that a restore has discarded. Begin again with"
              + " --after 0.",
          e);
    }
  }

  /**
   * An offset up to which all writes are committed. The last offset of a cut would not do: if a
   * pause ends by its timer, a group whose clock is behind may still write below it.
   */
  private long settledOffset() {
    var end = askAll(Watch::end).mapToLong(GroupProgress::lastOffset).max().orElseThrow();
    var isPromised = false;
    while (!isPromised) {
      var answers = askAll(slice -> new Watch(slice, Long.MAX_VALUE, end, /* waits= */ true));
      isPromised = answers.allMatch(progress -> progress.watermark() >= end);
    }
    return end;
  }

  private <R> Stream<R> askAll(IntFunction<EventRequest<R>> ofSlice) {
    return await(client.askAllGroups(ofSlice, TIMEOUT)).stream();
  }

  private <R> R await(CompletionStage<R> answer) {
    showLife();
    return Stages.await(answer);
  }

  /** Only a full export compares the replicas, because that reads all keys. */
  private GroupContent content(ConsistentCut cut, int index) {
    Function<Bytes, Page> pageFrom =
        key -> {
          showLife();
          return cut.handle(index).page(key, PagedHandle.PAGE_BYTES, !selection.isPartial());
        };
    return new GroupContent(new PagedHandle(cut.handle(index).lastBatch(), pageFrom));
  }

  private void write(Object line) {
    try {
      JSON.writeValue(out, line);
      out.write('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** While nothing is selected, this keeps the connection open, and notices when it closes. */
  private void showLife() {
    try {
      out.write('\n');
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
