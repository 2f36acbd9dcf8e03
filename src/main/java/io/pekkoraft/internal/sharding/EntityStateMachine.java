package io.pekkoraft.internal.sharding;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.sharding.GroupCommand.Delete;
import io.pekkoraft.internal.sharding.GroupCommand.EntityChange;
import io.pekkoraft.internal.sharding.GroupCommand.GetVersion;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupCommand.ListSetAside;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupCommand.WriteBatch;
import io.pekkoraft.internal.sharding.GroupResult.AllSetAside;
import io.pekkoraft.internal.sharding.GroupResult.BatchResults;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
import io.pekkoraft.sharding.EntityVersion;
import java.util.ArrayList;
import java.util.SortedMap;
import java.util.function.BiFunction;
import org.apache.pekko.serialization.Serialization;

/**
 * The state machine of a group: stores the serialized states and events of its entities. It runs no
 * application code: the leader's {@link EntityProcessor} runs the handlers, and proposes only the
 * serialized result.
 */
public final class EntityStateMachine extends StateMachine<EntityTable> {
  private final BiFunction<EntityTable, Write, Effect<GroupResult, EntityTable>> writeIfCurrent =
      ifCurrent(this::write);

  @Override
  public EntityTable emptyState() {
    return EntityTable.EMPTY;
  }

  @Override
  public CommandHandler<EntityTable> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Persist.class, writeIfCurrent::apply)
        .onCommand(Replace.class, writeIfCurrent::apply)
        .onCommand(WriteBatch.class, this::writeBatch)
        .onCommand(InitGroupCount.class, this::initGroupCount)
        .onCommand(SetAside.class, ifCurrent(this::setAside))
        .onCommand(Delete.class, ifCurrent(this::delete))
        .build();
  }

  private interface ChangeHandler<C> {
    Effect<GroupResult, EntityTable> handle(EntityTable table, StoredEntity current, C change);
  }

  /**
   * Wraps a handler so that it refuses a change whose base version is not the entity's current
   * version.
   */
  private <C extends EntityChange>
      BiFunction<EntityTable, C, Effect<GroupResult, EntityTable>> ifCurrent(
          ChangeHandler<C> handler) {
    return (table, change) -> {
      var current = table.find(change.entityId());
      return current.version().equals(change.base())
          ? handler.handle(table, current, change)
          : Effect().reply(new Mismatch(current.version()));
    };
  }

  @Override
  public QueryHandler<EntityTable> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(
            GetVersion.class,
            (table, query) -> new CurrentVersion(table.find(query.entityId()).version()))
        .onQuery(LoadEntity.class, EntityStateMachine::load)
        .onQuery(ListSetAside.class, (table, list) -> new AllSetAside(table.setAsideReasons()))
        .build();
  }

  private Effect<GroupResult, EntityTable> write(
      EntityTable table, StoredEntity current, Write write) {
    var id = write.entityId();
    var next = write.next();
    var newTable =
        write instanceof Replace replace
            ? table
                .with(id, StoredEntity.of(next, replace.state(), replace.events()))
                // The new state can be loaded, so the entity is no longer set aside.
                .withSetAsideReason(id, "")
            : table.with(id, current.withAppended(next, write.events()));
    return Effect().persist(newTable).thenReply(new Persisted(next));
  }

  private Effect<GroupResult, EntityTable> writeBatch(EntityTable table, WriteBatch batch) {
    var newTable = table;
    var results = new ArrayList<GroupResult>(batch.writes().size());
    for (var write : batch.writes()) {
      var effect = writeIfCurrent.apply(newTable, write);
      newTable = effect.newState().orElse(newTable);
      results.add(effect.result());
    }
    return Effect().persist(newTable).thenReply(new BatchResults(results));
  }

  private Effect<GroupResult, EntityTable> delete(
      EntityTable table, StoredEntity current, Delete delete) {
    return Effect()
        .persist(table.without(delete.entityId()))
        .thenReply(new Persisted(EntityVersion.NONE));
  }

  private Effect<GroupResult, EntityTable> setAside(
      EntityTable table, StoredEntity current, SetAside setAside) {
    return Effect()
        .persist(table.withSetAsideReason(setAside.entityId(), setAside.reason()))
        .thenReply(new CurrentVersion(current.version()));
  }

  private Effect<StoredGroupCount, EntityTable> initGroupCount(
      EntityTable table, InitGroupCount initGroupCount) {
    return table.groups() == 0
        ? Effect()
            .persist(table.withGroups(initGroupCount.groups()))
            .thenReply(new StoredGroupCount(initGroupCount.groups()))
        : Effect().reply(new StoredGroupCount(table.groups()));
  }

  private static EntityLoaded load(EntityTable table, LoadEntity loadEntity) {
    var id = loadEntity.entityId();
    var stored = table.find(id);
    var reason = table.setAsideReasons().getOrDefault(id, "");
    return new EntityLoaded(stored.version(), stored.state(), stored.events(), reason);
  }

  @Override
  public SortedMap<String, String> unavailableParts(EntityTable table) {
    return table.setAsideReasons();
  }

  @Override
  public SnapshotFormat<EntityTable> snapshotFormat(Serialization serialization) {
    return new EntityTableFormat();
  }
}
