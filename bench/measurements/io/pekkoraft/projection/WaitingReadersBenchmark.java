package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how much waiting readers slow down a view that catches up, on three nodes in one JVM.
 * Each run fills a new view from the same events. The readers wait on all nodes for the last events
 * of all entities, and the time includes the start and the end of their waits.
 */
class WaitingReadersBenchmark {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final int ENTITIES = 1000;
  private static final int EVENTS_PER_WRITE = 50;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final int readers = Integer.getInteger("readers", 1000);
  private final int rounds = Integer.getInteger("rounds", 3);
  private final int writesPerEntity =
      Integer.getInteger("events", 200_000) / ENTITIES / EVENTS_PER_WRITE;
  private int views;

  @Test
  @DisplayName("waiting readers hardly slow down a view that catches up")
  void measure(@TempDir Path directory) throws Exception {
    try (var nodes = new ClusterNodes(directory, "")) {
      nodes.startThree();
      nodes.initAll();
      writeEvents(nodes.system("n1"));
      catchUp(nodes, readers); // Warms the JVM up.
      var alone = new ArrayList<Long>();
      var awaited = new ArrayList<Long>();
      for (var round = 0; round < rounds; round++) {
        alone.add(catchUp(nodes, 0));
        awaited.add(catchUp(nodes, readers));
      }
      System.out.printf(
          "Catching up with %d events, in ms: %s alone, %s with %d readers. Ratio of medians:"
              + " %.2f%n",
          ENTITIES * lastSequenceNr(), alone, awaited, readers, median(awaited) / median(alone));
    }
  }

  private long lastSequenceNr() {
    return (long) writesPerEntity * EVENTS_PER_WRITE;
  }

  private static String idOf(int entity) {
    return "Meter|" + entity % ENTITIES;
  }

  private void writeEvents(ActorSystem<?> system) throws Exception {
    var store = PluginStore.get(system);
    var payload = await(store.encode(1L));
    for (var before = 0L; before < lastSequenceNr(); before += EVENTS_PER_WRITE) {
      var events =
          LongStream.rangeClosed(before + 1, before + EVENTS_PER_WRITE)
              .mapToObj(it -> new EventRecord(it, 0, "w", payload, "", Optional.empty(), Set.of()))
              .toList();
      for (var entity = 0; entity < ENTITIES; entity++) {
        await(store.ask(new Append(idOf(entity), before, events)));
      }
    }
  }

  /** Returns the milliseconds until the view has all events, and all waits have ended. */
  private long catchUp(ClusterNodes nodes, int count) throws Exception {
    var view = View.of("sums-" + ++views, Long.class);
    var system = nodes.system("n1");
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(view.name(), "all"),
            EventSourcedProvider.<Long>eventsBySlices(
                system, RaftReadJournal.Identifier(), "Meter", 0, 1023),
            view,
            (rows, it) -> rows.update(it.persistenceId(), 0L, sum -> sum + it.event()));
    var start = System.nanoTime();
    var instance =
        system.systemActorOf(ProjectionBehavior.create(projection), view.name(), Props.empty());
    var waits = new ArrayList<CompletableFuture<?>>();
    for (var i = 0; i < count; i++) {
      var reader = ViewReader.of(nodes.system(NODES.get(i % NODES.size())), view);
      waits.add(reader.awaitEvent(idOf(i), lastSequenceNr(), TIMEOUT).toCompletableFuture());
    }
    var reader = ViewReader.of(system, view);
    waits.add(reader.awaitCurrent(List.of("Meter"), TIMEOUT).toCompletableFuture());
    waits.forEach(CompletableFuture::join);
    var millis = (System.nanoTime() - start) / 1_000_000;
    assertThat(await(reader.get(idOf(ENTITIES - 1)))).contains(lastSequenceNr());
    instance.tell(ProjectionBehavior.stopMessage());
    return millis;
  }

  private static double median(List<Long> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
