package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.internal.recovery.export.Line.Selection;
import io.pekkoraft.internal.store.transfer.ReadHandleService;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.Query;
import org.apache.pekko.http.javadsl.model.Uri;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.QueueOfferResult;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.SourceQueueWithComplete;
import org.apache.pekko.util.ByteString;

/**
 * The route of {@code pekko-raft ctl export}: {@code POST /raft/export} streams an export at the
 * pace of the client. Its parameters are those of a {@link Selection}.
 */
final class ExportRoute extends AdminDirectives {
  private static final int CHUNK_BYTES = 128 << 10;
  private static final int QUEUED_CHUNKS = 4;

  private final ActorSystem<?> system;

  ExportRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    var export = PathMatchers.segment("raft").slash("export");
    return path(export, () -> auditedRead(() -> extractUri(this::stream)));
  }

  private Route stream(Uri uri) {
    var selection = selectionOf(uri.query());
    var chunks =
        Source.<ByteString>queue(QUEUED_CHUNKS, OverflowStrategy.backpressure())
            .mapMaterializedValue(queue -> start(selection, queue));
    return complete(HttpEntities.createChunked(ContentTypes.parse(Exporter.MEDIA_TYPE), chunks));
  }

  /** Refuses an unknown parameter, because a misspelled one would export everything. */
  private static Selection selectionOf(Query query) {
    require(
        Set.of("namespace", "prefix", "tag", "after").containsAll(query.toMap().keySet()),
        "The parameters are namespace, prefix, tag and after.");
    var namespace = valid(() -> query.get("namespace").map(name -> Namespace.named(name).name()));
    var after = valid(() -> query.get("after").map(Long::parseLong));
    require(after.orElse(0L) >= 0, "An offset must not be negative.");
    return valid(() -> new Selection(namespace, query.get("prefix"), query.get("tag"), after));
  }

  /** The thread may block for hours, so it is one of those that Pekko's streams use for that. */
  private CompletableFuture<?> start(
      Selection selection, SourceQueueWithComplete<ByteString> queue) {
    var out = new BufferedOutputStream(new Chunks(queue), CHUNK_BYTES);
    var exporter = new Exporter(system, Node.get(system).client(), selection, out);
    var blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
    return CompletableFuture.runAsync(exporter::run, blocking)
        .whenComplete((done, failure) -> queue.complete());
  }

  /** Blocks while the queue is full. Fails when the client has gone, or the views have expired. */
  private static final class Chunks extends OutputStream {
    private final SourceQueueWithComplete<ByteString> queue;
    private boolean isOpen = true;

    Chunks(SourceQueueWithComplete<ByteString> queue) {
      this.queue = queue;
    }

    @Override
    public void write(int singleByte) throws IOException {
      write(new byte[] {(byte) singleByte});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      // An offer that has timed out may still arrive, so nothing may follow it.
      isOpen = isOpen && offer(ByteString.fromArray(bytes, offset, length));
      if (!isOpen) {
        throw new IOException("The client has stopped reading.");
      }
    }

    private boolean offer(ByteString chunk) {
      return queue
          .offer(chunk)
          .handle((result, failure) -> result == QueueOfferResult.enqueued())
          .toCompletableFuture()
          .completeOnTimeout(false, ReadHandleService.LEASE.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    }
  }
}
