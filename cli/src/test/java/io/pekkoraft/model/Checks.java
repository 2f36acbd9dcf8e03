package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Marker;
import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Reply;
import io.pekkoraft.model.Entity.State;
import io.pekkoraft.model.Entity.Type;
import io.pekkoraft.model.History.Stored;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.store.javadsl.StoredEntities;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Checks that the entities, queries and views of a cluster match the {@link Model}, which records
 * what the event store must contain. The checks run while no client writes, and send their requests
 * to the nodes in turn.
 */
record Checks(Nodes nodes, Model model) {
  void all() throws Exception {
    var recovered = recoverEntities();
    model.histories().forEach(history -> history.observe(recovered.get(history.entity())));
    eventsById();
    eventsByTag();
    eventsBySlices();
    changesOfStates();
    listedIds();
    awaitViewCaughtUp();
    viewUpToItsOffsets();
    trails().all();
    restoreDrill();
  }

  TrailChecks trails() {
    return new TrailChecks(nodes, model);
  }

  Map<Entity, Reply> recoverEntities() throws Exception {
    var replies = new HashMap<Entity, Reply>();
    for (var history : model.histories()) {
      replies.put(
          history.entity(),
          nodes.ask(node -> {
            try (var entity = new RunningEntity(node, history.entity())) {
              return entity.read();
            }
          }));
    }
    return replies;
  }

  void eventsById() throws Exception {
    for (var history : model.histories(Type.LEDGER)) {
      assertThat(eventsOf(history.entity()))
          .containsExactlyElementsOf(history.events().keySet())
          .allMatch(
              it -> ((Event) it.event()).remark().equals(history.remarkOf(it.sequenceNr())),
              "has the payload of its last replacement");
    }
    for (var history : model.histories(Type.SENSOR)) {
      // Retention may have deleted all but the newest events.
      var found = eventsOf(history.entity());
      var deletableTo = history.current().number() - Entity.SNAPSHOT_EVERY;
      var expected =
          history.events().keySet().stream()
              .filter(event -> event.sequenceNr() > deletableTo || found.contains(event));
      assertThat(found).containsExactlyElementsOf(expected.toList());
    }
  }

  private List<Stored> eventsOf(Entity entity) throws Exception {
    return query(node ->
        readJournal(node)
            .currentEventsByPersistenceId(entity.persistenceId(), 0, Long.MAX_VALUE)
            .map(envelope -> Delivery.of(envelope).event()));
  }

  private void eventsByTag() throws Exception {
    for (var tag : Entity.TAGS) {
      var found = tagged(tag, Offset.noOffset());
      requireFeed(
          "the tag " + tag, found, model.ledgerEvents(event -> event.tags().contains(tag)), model);
      if (!found.isEmpty()) {
        var middle = found.size() / 2;
        assertThat(tagged(tag, Offset.sequence(found.get(middle).offset())))
            .as("the tag %s after %s", tag, found.get(middle))
            .isEqualTo(found.subList(middle + 1, found.size()));
      }
    }
  }

  private List<Delivery> tagged(String tag, Offset offset) throws Exception {
    return query(node -> readJournal(node).currentEventsByTag(tag, offset).map(Delivery::of));
  }

  private void eventsBySlices() throws Exception {
    List<Delivery> found =
        query(node ->
            readJournal(node)
                .currentEventsBySlices(Type.LEDGER.name(), 0, 1023, Offset.noOffset())
                .map(Delivery::of));
    requireFeed("all slices", found, model.ledgerEvents(event -> true), model);
  }

  /** Requires each event once, with rising offsets, and after all that were acknowledged before. */
  static void requireFeed(
      String name, List<Delivery> found, Map<Stored, Interval> expected, Model model) {
    var missing = new HashMap<>(expected);
    var sequenceNrs = new HashMap<String, Long>();
    var latestBegin = Instant.MIN;
    for (var delivery : found) {
      var event = delivery.event();
      var time = missing.remove(event);
      assertThat(time)
          .withFailMessage("%s is unexpected or repeated in %s", event, name)
          .isNotNull();
      var isInOrder =
          !time.end().isBefore(latestBegin)
              && event.sequenceNr() > sequenceNrs.getOrDefault(event.persistenceId(), 0L);
      assertThat(isInOrder).withFailMessage("%s follows a later event in %s", event, name).isTrue();
      sequenceNrs.put(event.persistenceId(), event.sequenceNr());
      latestBegin = Collections.max(List.of(latestBegin, time.begin()));
      model.observeOffset(event, delivery.offset());
    }
    assertThat(missing.keySet()).as("missing in %s", name).isEmpty();
    assertThat(found)
        .extracting(Delivery::offset)
        .as("the offsets of %s", name)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  private void changesOfStates() throws Exception {
    var expected =
        model.histories(Type.PROFILE).stream()
            .filter(history -> history.current().number() > 0)
            .map(history -> Map.entry(history.entity().persistenceId(), history.current()))
            .toList();
    var changes =
        query(node -> stateStore(node).currentChanges(Entity.STATE_TAG, Offset.noOffset()));
    assertThat(changes.stream().map(change -> Map.entry(change.persistenceId(), replyOf(change))))
        .as("the changes of durable states")
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  private static Reply replyOf(DurableStateChange<State> change) {
    return change instanceof UpdatedDurableState<State> updated
        ? new Reply(updated.revision(), updated.value())
        : new Reply(((DeletedDurableState<State>) change).revision(), State.EMPTY);
  }

  private void listedIds() throws Exception {
    for (var type : Type.values()) {
      var expected =
          model.histories(type).stream()
              .filter(History::exists)
              .map(history -> history.entity().persistenceId());
      var found =
          nodes.ask(node ->
              await(
                  RaftStore.get(node)
                      .storedEntities()
                      .ids(type.name() + "|", Optional.empty(), StoredEntities.MAX_PAGE_SIZE)));
      assertThat(found)
          .as("the ids of %s", type)
          .containsExactlyInAnyOrderElementsOf(expected.toList());
    }
  }

  private void awaitViewCaughtUp() throws Exception {
    for (var tag : Entity.TAGS) {
      var events = model.projectedEvents(tag);
      nodes.awaitOnEach(
          node -> events.tailMap(Tally.storedOffset(node, tag).orElse(0L), false), Map::isEmpty);
    }
  }

  /**
   * Requires that each stored offset is that of an event in the model, and that the view and its
   * index are the fold up to there. The projection must have caught up, or not have started.
   */
  void viewUpToItsOffsets() throws Exception {
    var rows = new TreeMap<String, Tally>();
    for (var tag : Entity.TAGS) {
      var events = model.projectedEvents(tag);
      var offset = nodes.ask(node -> Tally.storedOffset(node, tag));
      offset.ifPresent(
          it -> assertThat(it).as("the view's offset for %s", tag).isIn(events.keySet()));
      events
          .headMap(offset.orElse(0L), true)
          .values()
          .forEach(event -> Tally.fold(rows, tag, event));
    }
    var expected = new ArrayList<ViewRow<Tally>>();
    rows.forEach((key, row) -> expected.add(new ViewRow<>(key, row)));
    assertThat(rowsOf(Tally.VIEW.byKey())).as("the rows of the view").isEqualTo(expected);
    expected.sort(Comparator.comparingLong(row -> row.value().sum()));
    assertThat(rowsOf(Tally.VIEW.by(Tally.SUM))).as("the rows in the index").isEqualTo(expected);
  }

  private List<ViewRow<Tally>> rowsOf(ViewQuery<Tally, ?> range) throws Exception {
    return query(node -> ViewReader.of(node, Tally.VIEW).stream(range));
  }

  private void restoreDrill() throws Exception {
    var archive = nodes.ask(node -> RaftStore.get(node).backups().archive().orElseThrow());
    if (archive.newest().isPresent()) {
      Shell.run("backup", "verify", "--restore", archive.location()).exits(0);
    }
  }

  /** The files in all data directories that have a text. */
  List<Path> filesWith(String secret) throws IOException {
    var files = new ArrayList<Path>();
    for (var directory : nodes.dataDirs()) {
      new Marker(secret).filesIn(directory).forEach(file -> files.add(directory.resolve(file)));
    }
    return files;
  }

  private <T> List<T> query(Function<ActorSystem<?>, Source<T, NotUsed>> source) throws Exception {
    return nodes.ask(node -> await(source.apply(node).runWith(Sink.<T>seq(), node)));
  }

  static RaftReadJournal readJournal(ActorSystem<?> node) {
    return PersistenceQuery.get(node)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
  }

  @SuppressWarnings("unchecked")
  private static DurableStateStoreQuery<State> stateStore(ActorSystem<?> node) {
    return DurableStateStoreRegistry.get(node)
        .getDurableStateStoreFor(DurableStateStoreQuery.class, "pekko-raft.persistence.state");
  }
}
