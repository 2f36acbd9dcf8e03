package io.pekkoraft.internal.ops.erasure;

import com.typesafe.config.Config;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Unchecked;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * What remains to be done after the nodes have erased their files.
 *
 * @param record the record for the archive
 * @param unchecked the places that may still have data of the entity
 */
record ErasureOutcome(ErasureRecord record, List<Unchecked> unchecked) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * Reads the outcome from the event store.
   *
   * @param entity the persistence id, including its namespace
   * @param isForced true if the operator has excluded the views from the erasure
   */
  static CompletionStage<ErasureOutcome> read(
      EventClient client, Config config, Optional<String> entity, boolean isForced) {
    var newest =
        client
            .askAllGroups(Watch::end, TIMEOUT)
            .thenApply(ends -> ends.stream().map(GroupProgress::lastOffset).reduce(0L, Math::max));
    if (entity.isEmpty()) {
      return newest.thenApply(end ->
          new ErasureOutcome(new ErasureRecord(Optional.empty(), end, List.of()), List.of()));
    }
    return newest.thenCompose(end ->
        client
            .ask(new Inspect(entity.get()), TIMEOUT)
            .thenCombine(
                ProjectionCalls.list(client, /* mayBeStale= */ false, TIMEOUT),
                (stored, projections) -> {
                  var builds = new RemainingRows(entity, TIMEOUT).readers(projections);
                  var erased = Optional.of(ErasedEntity.of(stored, end));
                  var views = isForced ? Stream.<Unchecked>empty() : withRows(builds);
                  return new ErasureOutcome(
                      new ErasureRecord(erased, end, namesOf(builds.stream()).toList()),
                      Stream.concat(views, otherSnapshotStore(config).stream()).toList());
                }));
  }

  private static Stream<String> namesOf(Stream<ProjectionState> builds) {
    return builds.map(ProjectionState::name).distinct().sorted();
  }

  private static Stream<Unchecked> withRows(List<ProjectionState> builds) {
    var filled =
        builds.stream()
            .filter(it -> it.view().orElseThrow().tables().stream().anyMatch(t -> t.rows() > 0));
    return namesOf(filled)
        .map(name ->
            new Unchecked(
                name,
                "View "
                    + name
                    + " may have rows of the entity: see `pekko-raft ctl rows "
                    + name
                    + "`, and delete them with `ctl delete-row`."));
  }

  private static Optional<Unchecked> otherSnapshotStore(Config config) {
    var plugin = config.getString("pekko.persistence.snapshot-store.plugin");
    if (Set.of("", "pekko.persistence.no-snapshot-store").contains(plugin)
        || config.getString(plugin + ".class").startsWith("io.pekkoraft.")) {
      return Optional.empty();
    }
    return Optional.of(
        new Unchecked(
            plugin,
            "The snapshot plugin "
                + plugin
                + " may have snapshots of the entity: delete them with that plugin's tools."));
  }
}
