package io.pekkoraft.tool.migration;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.StateRecord;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.IdListing;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.internal.node.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/** The replicated event store, through any node. */
public final class RaftStorage implements Storage {
  private static final int IDS_PER_PAGE = 1000;

  /** Offsets and heads take more bytes in a real group than in the empty one of a trial. */
  private static final int TRIAL_MARGIN_BYTES = 64;

  private final EventClient client;
  private final Duration timeout;
  private final int maxBatchBytes;

  /** Waits until each group has a leader. */
  public RaftStorage(ActorSystem<?> system) {
    var node = Node.get(system);
    node.ready().toCompletableFuture().join();
    this.client = node.client();
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    this.maxBatchBytes = ReplicaStateMachine.maxBatchBytes(RaftSettings.create(system));
  }

  @Override
  public Stream<String> ids() {
    return Paging.stream(idsAfter(Optional.empty()), last -> idsAfter(Optional.of(last)));
  }

  private List<String> idsAfter(Optional<String> last) {
    var page = new IdListing(client, timeout, "", id -> true).page(last, IDS_PER_PAGE);
    return page.toCompletableFuture().join().stream().map(IdSummary::persistenceId).toList();
  }

  @Override
  public Stream<Item> read(String id) {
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
            events.filter(event -> !isUnfinishedDeletion(event)).<Item>map(Item.Event::new),
            snapshots.<Item>map(Item.Snapshot::new),
            ask(new LoadState(id)).map(RaftStorage::itemOf).stream()));
  }

  private static boolean isUnfinishedDeletion(EventRecord event) {
    return event.equals(new Item.Deletion(event.sequenceNr()).placeholder());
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

  /** Tries the write on a group in memory, so that the store's own rules decide. */
  @Override
  public Optional<String> refusal(String id, Item item) {
    try {
      requestsFor(id, item)
          .forEach(new InMemoryEventGroup(maxBatchBytes - TRIAL_MARGIN_BYTES, () -> 1)::execute);
      return Optional.empty();
    } catch (CommandRefused | SequenceConflict | IllegalArgumentException e) {
      return Optional.of(e.getMessage());
    }
  }

  @Override
  public void write(String id, List<Item> items) {
    var events = new ArrayList<EventRecord>();
    for (var item : items) {
      if (item instanceof Item.Event event) {
        events.add(event.value());
      } else {
        append(id, events);
        events.clear();
        requestsFor(id, item).forEach(this::ask);
      }
    }
    append(id, events);
  }

  /** Appends the events together, or in halves if they are too large. */
  private void append(String id, List<EventRecord> events) {
    if (events.isEmpty()) {
      return;
    }
    try {
      ask(new Append(id, Append.ANY, List.copyOf(events)));
    } catch (CompletionException e) {
      if (events.size() == 1
          || !(e.getCause() instanceof CommandRefused refused)
          || refused.reason() != CommandRefused.Reason.TOO_LARGE) {
        throw e;
      }
      append(id, events.subList(0, events.size() / 2));
      append(id, events.subList(events.size() / 2, events.size()));
    }
  }

  private static List<EventRequest<Done>> requestsFor(String id, Item item) {
    if (item instanceof Item.Deletion deletion) {
      return List.of(
          new Append(id, Append.ANY, List.of(deletion.placeholder())),
          new DeleteEvents(id, deletion.sequenceNr()));
    } else if (item instanceof Item.Event event) {
      return List.of(new Append(id, Append.ANY, List.of(event.value())));
    } else if (item instanceof Item.Snapshot snapshot) {
      return List.of(new SaveSnapshot(id, snapshot.value()));
    }
    var state = (Item.State) item;
    return List.of(
        new SaveState(
            id,
            new StateRecord(
                state.revision(),
                state.timestamp(),
                StateRecord.MIGRATION_WRITE_ID,
                Optional.of(state.payload()),
                state.tag())));
  }

  @Override
  public ProjectionOffset endOf(Feed feed) {
    var end =
        IntStream.range(0, client.groupCount())
            .mapToLong(
                group ->
                    ask(Watch.end(Slices.firstSliceOf(group, client.groupCount()))).lastOffset())
            .max()
            .orElseThrow();
    return new ProjectionOffset(Long.toString(end), "SEQ");
  }

  private <R> R ask(EventRequest<R> request) {
    return client.ask(request, timeout).toCompletableFuture().join();
  }
}
