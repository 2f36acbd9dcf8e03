package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.IdListing;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reads and writes the event store on behalf of a migration, from any node. The data is handled as
 * <em>rows</em> ({@link SourceRow}), such as an event or a snapshot. An instance covers either one
 * namespace (a separate set of data, such as one tenant's) or all namespaces. For one namespace,
 * the persistence ids are <em>local</em>, as the application uses them. For all namespaces, they
 * are <em>qualified</em> with their namespace. Different ids may be accessed concurrently.
 *
 * <p>The journal plugin is unsuitable for a migration, because it would need the application's
 * classes and would assign new offsets (the positions of writes in queries). This class therefore
 * sends the event store's own requests, with serialized payloads.
 *
 * <p>Each row is verified when it is written, by reading it back. This shortens the downtime of a
 * {@link JournalImport}, which copies another journal in several runs. Its final run, during which
 * the application is stopped, does not have to verify the rows of the earlier runs again.
 *
 * <p>This class also maintains the <em>mark</em>, a string that is stored in the event store while
 * an import is unfinished and that normally identifies this import. An application that started on
 * a partial copy would recover its entities without their latest events. {@link #guardDirectory}
 * therefore reflects the mark in a marker (an empty subdirectory) in the node's data directory,
 * where the node stores its data. The application does not start on a data directory with that
 * marker.
 */
public final class RaftStorage {
  private static final int IDS_PER_PAGE = 10_000;

  /**
   * The reserved namespace that holds the marks. It contains one durable state for each namespace
   * whose import is unfinished.
   */
  private static final Namespace MARKS = Namespace.MIGRATION_MARKS;

  /** A placeholder that stands for all namespaces. No real namespace has this name. */
  private static final Namespace ALL = new Namespace("*");

  private final ActorSystem<?> system;
  private final EventClient client;
  private final Duration timeout;
  private final Namespace namespace;
  private final Path directory;

  /**
   * Creates an instance for one namespace. Blocks until this node has finished starting (see {@link
   * Node#ready}).
   */
  public RaftStorage(ActorSystem<?> system, Namespace namespace) {
    Node.get(system).ready().toCompletableFuture().join();
    this.system = system;
    this.client = JournalNode.get(system).client();
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    this.namespace = namespace;
    this.directory = Path.of(DataDirectory.of(system));
  }

  public static RaftStorage ofAllNamespaces(ActorSystem<?> system) {
    return new RaftStorage(system, ALL);
  }

  public String name() {
    return namespace.name();
  }

  String qualify(String id) {
    return namespace == ALL ? id : namespace.qualify(id);
  }

  public Path workDirectory() {
    return directory.resolve(DataDirectory.MIGRATION_PROGRESS);
  }

  /**
   * Returns the mark that identifies the unfinished import into this namespace, or empty if there
   * is no such import.
   *
   * @throws IllegalStateException if this instance covers one namespace, and an import from a file
   *     in the format of {@code ctl export}, which covers all namespaces, is unfinished
   */
  public Optional<String> mark() {
    CopyFailures.require(
        namespace == ALL || ask(new LoadState(MARKS.qualify(ALL.name()))).isEmpty(),
        "The replicated journal holds an unfinished import of an export file. Finish it with"
            + " `migrate from-export` first.");
    return ask(new LoadState(markId())).flatMap(StateRecord::payload).map(Payload::manifest);
  }

  void setMark(String mark) {
    DataDirectory.markMigration(directory, /* isUnfinished= */ true);
    var revision = ask(new Describe(markId())).revision() + 1;
    var payload = Optional.of(new Payload(0, mark, Bytes.EMPTY));
    ask(new SaveState(markId(), new StateRecord(revision, 0, mark.hashCode(), payload, "")));
  }

  void removeMark() {
    ask(new Purge(markId()));
    guardDirectory();
  }

  private String markId() {
    return MARKS.qualify(namespace.name());
  }

  /**
   * Creates a marker (an empty subdirectory) in this node's data directory if any namespace has an
   * unfinished import, and otherwise removes that marker. The application does not start on a data
   * directory with this marker.
   *
   * @return true if an import is unfinished
   */
  public boolean guardDirectory() {
    var isUnfinished = list(MARKS.prefix()).findAny().isPresent();
    DataDirectory.markMigration(directory, isUnfinished);
    return isUnfinished;
  }

  /**
   * Returns the last offset of each Raft group of the event store. The result serves as a version
   * of the whole store, because a write to any namespace changes it.
   */
  public List<Long> lastOffsets() {
    return askAllGroups(Watch::end).map(GroupProgress::lastOffset).toList();
  }

  /**
   * Returns true if the removal of the mark may have been the only write since {@link #lastOffsets}
   * returned {@code earlierOffsets}. An offset does not identify the persistence id that was
   * written, but it encodes that id's slice (one of Pekko's 1024 partitions of the ids). The result
   * is therefore true if the number of Raft groups is unchanged, exactly one group has a new last
   * offset, and that offset has the slice of the id under which the mark is stored.
   */
  boolean mayHaveOnlyRemovedMarkSince(List<Long> earlierOffsets) {
    var now = lastOffsets();
    var slices = now.stream().filter(it -> !earlierOffsets.contains(it)).map(Offsets::sliceOf);
    return now.size() == earlierOffsets.size()
        && slices.toList().equals(List.of(Slices.sliceOf(markId())));
  }

  /**
   * Returns the stored state of every projection, regardless of the namespace that the projection
   * reads.
   */
  public List<ProjectionState> projections() {
    return askAllGroups(slice -> new ListProjections(slice, false)).flatMap(List::stream).toList();
  }

  public StoredProjection projection(String name) {
    return new StoredProjection(name, client, timeout);
  }

  private <R> Stream<R> askAllGroups(IntFunction<EventRequest<R>> ofSlice) {
    return client.askAllGroups(ofSlice, timeout).toCompletableFuture().join().stream();
  }

  /**
   * Returns the names of the other namespaces that contain data, excluding the reserved namespace
   * of the marks. The default namespace is found only if one of its ids starts with {@code @}.
   */
  public List<String> otherNamespaces() {
    return list("@")
        .map(head -> Namespace.of(head.persistenceId()))
        .filter(other -> !other.equals(namespace) && !other.equals(MARKS))
        .map(Namespace::name)
        .distinct()
        .toList();
  }

  public Map<String, IdSummary> heads() {
    var heads = new HashMap<String, IdSummary>();
    forEachHead(heads::put);
    return heads;
  }

  /**
   * Passes each persistence id that this instance covers to the action, with a summary of the id's
   * sequence numbers. The ids are loaded one page at a time.
   */
  void forEachHead(BiConsumer<String, IdSummary> action) {
    UnaryOperator<String> local = namespace == ALL ? id -> id : Namespace::local;
    ownHeads().forEach(head -> action.accept(local.apply(head.persistenceId()), head));
  }

  boolean isEmpty() {
    return ownHeads().findAny().isEmpty() && projections().stream().noneMatch(this::isOwn);
  }

  /**
   * Returns true if the projection counts as data of this namespace, because it has stored an
   * offset and the event store has recorded that it reads from the namespace. Such an offset would
   * make the projection skip the imported events. If this instance covers all namespaces, every
   * projection counts.
   */
  public boolean isOwn(ProjectionState projection) {
    var sources = projection.instances().stream().flatMap(it -> it.sources().stream());
    return namespace == ALL
        || !projection.offsets().isEmpty()
            && sources.anyMatch(feed -> namespace.contains(feed.name()));
  }

  /**
   * Sets the mark of an unfinished import if the data that this instance covers is empty and has no
   * mark yet. An import normally sets the mark only after it has validated its source. Calling this
   * method first prevents an application from starting on the empty store if that validation fails.
   */
  public void markIfEmpty() {
    if (mark().isEmpty() && isEmpty()) {
      setMark("unchecked");
    }
  }

  private Stream<IdSummary> ownHeads() {
    return namespace == ALL
        ? list("").filter(head -> !MARKS.contains(head.persistenceId()))
        : list(namespace.prefix()).filter(head -> namespace.contains(head.persistenceId()));
  }

  private Stream<IdSummary> list(String prefix) {
    var listing = new IdListing(client, timeout, prefix, id -> true);
    return Paging.stream(
        listing.page(Optional.empty(), IDS_PER_PAGE).toCompletableFuture().join(),
        last ->
            listing
                .page(Optional.of(last.persistenceId()), IDS_PER_PAGE)
                .toCompletableFuture()
                .join());
  }

  /**
   * Returns all rows of a persistence id, in the order that {@link EntityItem} describes. Only the
   * rows of events carry their offsets; all other rows have the offset 0. The stream loads one page
   * at a time.
   */
  public Stream<SourceRow> read(String localId) {
    var id = qualify(localId);
    var first = eventsAfter(id, 0);
    var events =
        Paging.stream(
            rowsOf(localId, first),
            last ->
                last.item().number() == first.highestSequenceNr()
                    ? List.of()
                    : rowsOf(localId, eventsAfter(id, last.item().number())));
    var snapshots =
        Paging.stream(
            snapshotUpTo(id, Long.MAX_VALUE), last -> snapshotUpTo(id, last.sequenceNr() - 1));
    Function<EntityItem, SourceRow> toRow = item -> new SourceRow(localId, item, 0);
    return Paging.concat(
        List.of(
            Stream.of(first.deletedTo())
                .filter(to -> to > 0)
                .map(EntityItem.Deletion::new)
                .map(toRow),
            events,
            snapshots.map(EntityItem.Snapshot::new).map(toRow),
            ask(new LoadState(id)).map(RaftStorage::itemOf).map(toRow).stream()));
  }

  private static List<SourceRow> rowsOf(String id, EventPage page) {
    return IntStream.range(0, page.events().size())
        .mapToObj(i ->
            new SourceRow(id, new EntityItem.Event(page.events().get(i)), page.offsets().get(i)))
        .toList();
  }

  /**
   * Passes all current entries of a feed in this namespace to the action. A feed is the ordered
   * sequence of entries that one query reads, such as the events with one tag.
   */
  public void forEachEntry(Feed.Kind kind, String name, Consumer<FeedPage.Entry> action) {
    var query = FeedQuery.resuming(new Feed(kind, qualify(name)), 0, /* isLive= */ false);
    var reader = PluginStore.get(system).readers().open(query);
    try {
      Supplier<List<FeedPage.Entry>> next = () -> reader.next().toCompletableFuture().join();
      Paging.stream(next.get(), last -> next.get()).forEach(action);
    } finally {
      reader.close();
    }
  }

  private EventPage eventsAfter(String id, long sequenceNr) {
    return ask(new Replay(id, sequenceNr + 1, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  private List<SnapshotRecord> snapshotUpTo(String id, long sequenceNr) {
    return ask(new LoadSnapshot(id, SnapshotCriteria.upTo(sequenceNr))).stream().toList();
  }

  private static StateRecord stateOf(EntityItem item) {
    var writeId = StateRecord.MIGRATION_WRITE_ID;
    if (item instanceof EntityItem.DeletedState it) {
      return new StateRecord(it.revision(), it.timestamp(), writeId, Optional.empty(), it.tag());
    }
    var state = (EntityItem.State) item;
    return new StateRecord(
        state.revision(), state.timestamp(), writeId, Optional.of(state.payload()), state.tag());
  }

  private static EntityItem itemOf(StateRecord state) {
    return state
        .payload()
        .<EntityItem>map(payload ->
            new EntityItem.State(state.revision(), state.timestamp(), payload, state.tag()))
        .orElseGet(
            () -> new EntityItem.DeletedState(state.revision(), state.timestamp(), state.tag()));
  }

  CompletionStage<Done> purge(String localId) {
    return send(new Purge(qualify(localId)))
        .thenCompose(isGone -> isGone ? done() : purge(localId));
  }

  CompletionStage<Done> deleteSnapshots(String localId) {
    return send(new DeleteSnapshots(qualify(localId), SnapshotCriteria.ALL));
  }

  /**
   * Stores rows with their original offsets, reads them back, and fails if the result differs from
   * what was written. Offsets are compared only for events.
   *
   * @param rows the next rows of one persistence id, all of the same part (events, snapshots or
   *     durable state)
   */
  CompletionStage<Done> write(List<SourceRow> rows) {
    var id = qualify(rows.get(0).id());
    var events = new ArrayList<EventRecord>();
    var offsets = new ArrayList<Long>();
    var steps = done();
    for (var row : rows) {
      if (row.item() instanceof EntityItem.Event event) {
        events.add(event.value());
        offsets.add(row.offset());
      } else {
        steps =
            steps
                .thenCompose(done -> writeAndRead(id, row))
                .thenApply(read -> requireSame(Optional.of(row.item()), read));
      }
    }
    if (!events.isEmpty()) {
      steps =
          steps
              .thenCompose(done -> send(Append.imported(id, events, offsets)))
              .thenCompose(done -> requireStored(id, events, offsets));
    }
    return steps.exceptionally(failure -> {
      var cause = ExceptionCauses.unwrapped(failure);
      var place = id + " from " + rows.get(0).item().name();
      throw new IllegalStateException(
          "The target has not stored " + place + " onwards. " + cause.getMessage(), cause);
    });
  }

  private CompletionStage<Done> requireStored(
      String id, List<EventRecord> events, List<Long> offsets) {
    return send(new Replay(id, events.get(0).sequenceNr(), Long.MAX_VALUE, Long.MAX_VALUE))
        .thenCompose(page -> {
          var all = events.size();
          var read = page.hasMore() ? Math.min(page.events().size(), all - 1) : all;
          requireSame(events.subList(0, read), page.events());
          requireSame(offsets.subList(0, read), page.offsets());
          return read == all
              ? done()
              : requireStored(id, events.subList(read, all), offsets.subList(read, all));
        });
  }

  private CompletionStage<Optional<EntityItem>> writeAndRead(String id, SourceRow row) {
    if (row.item() instanceof EntityItem.Deletion deletion) {
      return send(Append.imported(id, List.of(deletion.placeholder()), List.of(row.offset())))
          .thenCompose(done -> send(new DeleteEvents(id, deletion.sequenceNr())))
          .thenCompose(done -> send(new Replay(id, 1, Long.MAX_VALUE, 0)))
          .thenApply(page -> Optional.of(new EntityItem.Deletion(page.deletedTo())));
    } else if (row.item() instanceof EntityItem.Head head) {
      return send(new ImportHead(
              id, head.deletedTo(), head.erasedAt(), row.offset(), head.exists()))
          .thenCompose(done -> send(new Replay(id, 1, Long.MAX_VALUE, 0)))
          .thenApply(page ->
              Optional.of(new EntityItem.Head(page.deletedTo(), page.erasedAt(), head.exists())));
    } else if (row.item() instanceof EntityItem.Snapshot snapshot) {
      return send(new SaveSnapshot(id, snapshot.value()))
          .thenCompose(done -> send(new LoadSnapshot(id, SnapshotCriteria.ALL)))
          .thenApply(read -> read.map(EntityItem.Snapshot::new));
    }
    return send(new SaveState(id, stateOf(row.item()), row.offset()))
        .thenCompose(done -> send(new LoadState(id)))
        .thenApply(read -> read.map(RaftStorage::itemOf));
  }

  private static Done requireSame(Object written, Object read) {
    CopyFailures.require(
        written.equals(read),
        "The data that was read back differs from the data that was written.");
    return Done.done();
  }

  private static CompletionStage<Done> done() {
    return CompletableFuture.completedFuture(Done.done());
  }

  public <R> CompletionStage<R> send(IdRequest<R> request) {
    return client.ask(request, timeout);
  }

  public <R> R ask(IdRequest<R> request) {
    return send(request).toCompletableFuture().join();
  }
}
