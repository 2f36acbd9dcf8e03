package io.pekkoraft.tool.migration;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.GroupProgress;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.StateRecord;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.IdListing;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.tool.migration.JdbcSource.Row;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * One namespace of the event store, through any node. Ids are local. Thread-safe for different ids.
 */
public final class RaftStorage {
  private static final int IDS_PER_PAGE = 10_000;

  /** Has a durable state for each namespace with an unfinished import. */
  private static final Namespace MARKS = Namespace.named("pekko-raft-migration");

  private final EventClient client;
  private final Duration timeout;
  private final Namespace namespace;
  private final Path directory;

  /** Waits until each group has a leader. */
  public RaftStorage(ActorSystem<?> system, Namespace namespace) {
    var node = Node.get(system);
    node.ready().toCompletableFuture().join();
    this.client = node.client();
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    this.namespace = namespace;
    this.directory = Path.of(DataDirectory.of(system));
  }

  Path logFile() {
    return directory.resolve("migration").resolve("copied-" + namespace.name());
  }

  /** Identifies the import into this namespace, while it is unfinished. */
  Optional<String> mark() {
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
   * Keeps the application off this node's data directory exactly while an import is unfinished.
   *
   * @return whether one is
   */
  public boolean guardDirectory() {
    var isUnfinished = list(MARKS.prefix()).findAny().isPresent();
    DataDirectory.markMigration(directory, isUnfinished);
    return isUnfinished;
  }

  /** Any write to any namespace changes the result, and no other cluster has the same. */
  List<Long> lastOffsets() {
    return client
        .inOneLayout(
            layout ->
                Stages.all(
                    layout.numbers().stream()
                        .map(
                            group ->
                                client.ask(layout, Watch.end(layout.firstSliceOf(group)), timeout))
                        .map(
                            reply ->
                                reply.thenApply(GroupProgress::lastOffset).toCompletableFuture())
                        .toList()))
        .toCompletableFuture()
        .join();
  }

  /** The names of the further namespaces that have data. */
  public List<String> otherNamespaces() {
    return list("@")
        .map(head -> Namespace.of(head.persistenceId()))
        .filter(other -> !other.equals(namespace) && !other.equals(MARKS))
        .map(Namespace::name)
        .distinct()
        .toList();
  }

  Map<String, IdSummary> heads() {
    return list(namespace.prefix())
        .filter(head -> namespace.contains(head.persistenceId()))
        .collect(Collectors.toMap(head -> Namespace.local(head.persistenceId()), head -> head));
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

  /** The items of an id, in their order. The stream loads one page at a time. */
  Stream<Item> read(String localId) {
    var id = namespace.qualify(localId);
    var first = eventsAfter(id, 0);
    var events =
        Paging.stream(
            first.events(),
            last ->
                last.sequenceNr() == first.highestSequenceNr()
                    ? List.of()
                    : eventsAfter(id, last.sequenceNr()).events());
    var snapshots =
        Paging.stream(
            snapshotUpTo(id, Long.MAX_VALUE), last -> snapshotUpTo(id, last.sequenceNr() - 1));
    return Paging.concat(
        List.of(
            Stream.of(first.deletedTo()).filter(to -> to > 0).<Item>map(Item.Deletion::new),
            events.<Item>map(Item.Event::new),
            snapshots.<Item>map(Item.Snapshot::new),
            ask(new LoadState(id)).map(RaftStorage::itemOf).stream()));
  }

  private EventPage eventsAfter(String id, long sequenceNr) {
    return ask(new Replay(id, sequenceNr + 1, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  private List<SnapshotRecord> snapshotUpTo(String id, long sequenceNr) {
    return ask(new LoadSnapshot(id, SnapshotCriteria.upTo(sequenceNr))).stream().toList();
  }

  private static Item itemOf(StateRecord state) {
    return state
        .payload()
        .<Item>map(
            payload -> new Item.State(state.revision(), state.timestamp(), payload, state.tag()))
        .orElseGet(Item.DeletedState::new);
  }

  void purge(String localId) {
    var isGone = false;
    while (!isGone) {
      isGone = ask(new Purge(namespace.qualify(localId)));
    }
  }

  void deleteSnapshots(String localId) {
    ask(new DeleteSnapshots(namespace.qualify(localId), SnapshotCriteria.ALL));
  }

  /** Stores the next rows of one table with their offsets, reads them back, and compares them. */
  void write(String localId, List<Row> rows) {
    var id = namespace.qualify(localId);
    var events = new ArrayList<EventRecord>();
    var offsets = new ArrayList<Long>();
    try {
      for (var row : rows) {
        if (row.item() instanceof Item.Event event) {
          events.add(event.value());
          offsets.add(row.offset());
        } else {
          requireSame(id, List.of(row.item()), writeAndRead(id, row));
        }
      }
      if (!events.isEmpty()) {
        requireSame(id, events, appendAndRead(id, events, offsets));
      }
    } catch (CompletionException e) {
      if (e.getCause() instanceof CommandRefused refused
          && refused.reason() == CommandRefused.Reason.TOO_LARGE) {
        throw new Passes.Obstacle(
            "The target can't store "
                + localId
                + " from "
                + rows.get(0).item().name()
                + " on. "
                + refused.getMessage());
      }
      throw e;
    }
  }

  private List<EventRecord> appendAndRead(String id, List<EventRecord> events, List<Long> offsets) {
    ask(Append.imported(id, events, offsets));
    var page = eventsAfter(id, events.get(0).sequenceNr() - 1);
    var stored = new ArrayList<>(page.events());
    while (page.hasMore()) {
      page = eventsAfter(id, page.nextSequenceNr() - 1);
      stored.addAll(page.events());
    }
    return stored;
  }

  private List<? extends Item> writeAndRead(String id, Row row) {
    if (row.item() instanceof Item.Deletion deletion) {
      ask(Append.imported(id, List.of(deletion.placeholder()), List.of(row.offset())));
      ask(new DeleteEvents(id, deletion.sequenceNr()));
      return List.of(new Item.Deletion(eventsAfter(id, 0).deletedTo()));
    } else if (row.item() instanceof Item.Snapshot snapshot) {
      ask(new SaveSnapshot(id, snapshot.value()));
      return snapshotUpTo(id, Long.MAX_VALUE).stream().map(Item.Snapshot::new).toList();
    }
    var state = (Item.State) row.item();
    ask(
        new SaveState(
            id,
            new StateRecord(
                state.revision(),
                state.timestamp(),
                StateRecord.MIGRATION_WRITE_ID,
                Optional.of(state.payload()),
                state.tag()),
            row.offset()));
    return ask(new LoadState(id)).map(RaftStorage::itemOf).stream().toList();
  }

  private static void requireSame(String id, List<?> written, List<?> read) {
    Passes.require(
        written.equals(read), "The target returns other data for " + id + " than was written.");
  }

  private <R> R ask(IdRequest<R> request) {
    return client.ask(request, timeout).toCompletableFuture().join();
  }
}
