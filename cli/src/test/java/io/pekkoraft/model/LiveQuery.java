package io.pekkoraft.model;

import io.pekkoraft.model.History.Stored;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;

/**
 * A live {@code eventsByTag} query that keeps running across the faults of the model test, as the
 * query of a projection does. If the node that runs the query has stopped, the query resumes on
 * another node after the last offset that it delivered.
 */
final class LiveQuery {
  private static final String TAG = Entity.TAGS.get(0);

  private final List<Delivery> delivered = new CopyOnWriteArrayList<>();
  private final Map<Stored, Interval> expected = new HashMap<>();
  private CompletableFuture<Done> stream = CompletableFuture.completedFuture(Done.done());

  /** Waits for all events of the model, and requires that each has come once and in order. */
  void check(Nodes nodes, Model model) throws Exception {
    expected.putAll(model.ledgerEvents(event -> event.tags().contains(TAG)));
    nodes.ask(node -> {
      if (stream.isDone()) {
        resume(node);
      }
      Nodes.retryUnless(
          delivered.size() >= expected.size(),
          "the live query has %d of %d events".formatted(delivered.size(), expected.size()));
      return Done.done();
    });
    Checks.requireFeed("the live query", delivered, expected, model);
  }

  /** Goes back to the last event that a restore has kept, as the backup of a view does. */
  void rewind(Model restored) {
    var kept = restored.ledgerEvents(event -> true);
    delivered.removeIf(delivery -> !kept.containsKey(delivery.event()));
    expected.clear();
  }

  private void resume(ActorSystem<?> node) {
    var offset = delivered.isEmpty() ? 0 : delivered.get(delivered.size() - 1).offset();
    stream =
        Checks.readJournal(node)
            .eventsByTag(TAG, Offset.sequence(offset))
            .runForeach(envelope -> delivered.add(Delivery.of(envelope)), node)
            .applyToEither(node.getWhenTerminated(), done -> done)
            .toCompletableFuture();
  }
}
