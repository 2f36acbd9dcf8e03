package io.pekkoraft.internal.projection.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.GroupContent;
import io.pekkoraft.internal.store.schema.Keys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads the states, view rows and skipped events of the projections that one Raft group of the
 * event store holds, in order to export them. A view is a set of tables that a projection fills. A
 * skipped event is an event that a projection has deliberately not processed. {@link GroupContent}
 * does the same for the entities.
 */
public record ProjectionContent(ReadHandle handle) {
  /**
   * Returns the states of all projections in the group. The list includes projections that were
   * paused or given an offset before their first start, although these may not have a header record
   * yet (see {@link ProjectionKeys}).
   */
  public List<ProjectionState> projections() {
    var headers = new TreeSet<byte[]>(Arrays::compareUnsigned);
    scan(ProjectionKeys.HEADERS, (key, value) -> headers.add(key));
    var name = projectionFrom(ProjectionKeys.CONTENT);
    while (name.isPresent()) {
      headers.add(ProjectionKeys.header(name.get()));
      name = projectionFrom(new ProjectionKeys(name.get(), Integer.MAX_VALUE).prefix);
    }
    return headers.stream()
        .map(Keys::idOf)
        .map(it -> StoredBuild.stateOf(it, whole(it).handle))
        .filter(it ->
            it.header().exists()
                || it.header().pause().isPaused()
                || !it.instances().isEmpty()
                || !it.offsets().isEmpty())
        .toList();
  }

  /**
   * Returns the content as if an unfinished large change of the rows that the view's readers use
   * had been applied completely. A change that is too large for one Raft command is first stored in
   * pieces, and is applied to the rows only later.
   */
  private ProjectionContent whole(String projection) {
    return new ProjectionContent(LargeChangeRules.withWholeChanges(projection, handle));
  }

  private Optional<String> projectionFrom(byte[] from) {
    var first = new ArrayList<byte[]>();
    handle.scan(from, Keys.endOf(ProjectionKeys.CONTENT), (key, value) -> !first.add(key));
    return first.stream().findFirst().map(ProjectionKeys::nameOf);
  }

  public void rows(ProjectionState projection, Consumer<RowChange> visitor) {
    var keys = new ProjectionKeys(projection.name(), projection.header().buildNumber());
    whole(projection.name())
        .scan(
            keys.row(""),
            (key, value) -> {
              var row = ViewRowReader.Stored.decode(value);
              var rowKey = new String(keys.positionOf(key), UTF_8);
              visitor.accept(new RowChange(rowKey, Optional.of(row.value()), row.indexKeys()));
            });
  }

  public List<SkipRecord> skips(ProjectionState projection) {
    var keys = new ProjectionKeys(projection.name(), projection.header().buildNumber());
    return new SkipRules(keys, whole(projection.name()).handle).list();
  }

  private void scan(byte[] prefix, BiConsumer<byte[], byte[]> visitor) {
    handle.scan(
        prefix,
        Keys.endOf(prefix),
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }
}
