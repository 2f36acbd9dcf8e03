package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.projection.rules.ProjectionContent;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.pekko.persistence.query.Sequence;

/**
 * Checks the view of a {@link ShelfLoad} after each committed batch. The view must equal the result
 * of applying the events one at a time, in the order of their commits. Backups and the archive
 * restore a group to its state after some batch, so this check also covers restored data.
 */
final class ShelfOracle {
  private final PayloadCodec codec;
  private final int viewGroup;

  /** The committed keys of the view's group that concern it. */
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);

  private final Map<String, Shelving> sent = new HashMap<>();

  /** For each instance, the committed events that are not in the view, by their offsets. */
  private final List<TreeMap<Long, Shelving>> waiting =
      Stream.generate(() -> new TreeMap<Long, Shelving>()).limit(ShelfLoad.INSTANCES).toList();

  final Shelving.Model model = new Shelving.Model();
  private Runnable onHalfApplied = () -> {};

  ShelfOracle(Hosts hosts, PayloadCodec codec) {
    this.codec = codec;
    this.viewGroup =
        new GroupLayout(hosts.groups()).numberOfId(ProjectionIds.idOf(Shelving.VIEW.name()));
    hosts.commitOracle().onBatch(this::follow);
  }

  int viewGroup() {
    return viewGroup;
  }

  void sent(String persistenceId, Shelving event) {
    sent.put(persistenceId, event);
  }

  /** Runs an action once, when a large change is committed and not all of it is applied. */
  void onHalfApplied(Runnable action) {
    onHalfApplied = action;
  }

  boolean hasCaughtUp() {
    return waiting.stream().allMatch(Map::isEmpty);
  }

  private void follow(int group, Mutations batch) {
    var ofView = Mutations.builder();
    batch.forEach(
        (key, value) -> {
          if (isOfView(key)) {
            ofView.put(key, value);
          } else if (key[0] == 'E') {
            var id = new RecordInput(value).text();
            var offset = ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
            Optional.ofNullable(sent.get(id))
                .ifPresent(it -> waiting.get(ShelfLoad.instanceOf(id)).put(offset, it));
          }
        },
        key -> Optional.of(key).filter(ShelfOracle::isOfView).ifPresent(ofView::delete));
    if (ofView.size() > 0) {
      store.write(ofView.build());
      var content = new ProjectionContent(store);
      content.projections().forEach(state -> check(state, content));
    }
  }

  /** No event of the load is large enough for pieces of its own. */
  private static boolean isOfView(byte[] key) {
    return key[0] == 'j' || key[0] == 'w' || key[0] == 'p';
  }

  private void check(ProjectionState state, ProjectionContent content) {
    for (var instance = 0; instance < ShelfLoad.INSTANCES; instance++) {
      long offset =
          state
              .offsetOf("" + instance)
              .value()
              .map(it -> ((Sequence) codec.decode(it)).value())
              .orElse(0L);
      var committed = waiting.get(instance).headMap(offset, true);
      committed.values().forEach(event -> event.applyTo(model));
      committed.clear();
    }
    var boxes = new ArrayList<ViewRow<Long>>();
    var panels = new ArrayList<Object>();
    content.rows(
        state,
        row -> {
          var value = codec.decode(row.value().orElseThrow());
          if (value instanceof Long height) {
            var key = KeyType.parse(Shelving.BOXES.keyType()).decode(RowKeys.keyInTable(row.key()));
            boxes.add(new ViewRow<>(new ViewKey(key), height));
          } else {
            panels.add(value);
          }
        });
    assertThat(boxes)
        .as("the boxes, after the events in the order of their commits")
        .isEqualTo(model.rows());
    assertThat(panels.equals(model.panels)).as("all panels have the last paint").isTrue();

    var stored = store.execute(new ReadProjection(state.name(), Optional.empty(), false));
    if (stored.view().filter(it -> it.largeChange().isUnfinished()).isPresent()) {
      var action = onHalfApplied;
      onHalfApplied = () -> {};
      action.run();
    }
  }
}
