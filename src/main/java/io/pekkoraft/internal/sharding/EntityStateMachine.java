package io.pekkoraft.internal.sharding;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.sharding.EntityTable.Slot;
import io.pekkoraft.internal.sharding.EntityTable.Transaction;
import io.pekkoraft.internal.sharding.GroupCommand.Delete;
import io.pekkoraft.internal.sharding.GroupCommand.EntityChange;
import io.pekkoraft.internal.sharding.GroupCommand.GetVersion;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupCommand.ListSetAside;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupCommand.WriteBatch;
import io.pekkoraft.internal.sharding.GroupResult.AllSetAside;
import io.pekkoraft.internal.sharding.GroupResult.BatchResults;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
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
  @Override
  public EntityTable emptyState() {
    return new EntityTable();
  }

  @Override
  public CommandHandler<EntityTable> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(WriteBatch.class, atomically(EntityStateMachine::writeBatch))
        .onCommand(Persist.class, atomically(EntityStateMachine::change))
        .onCommand(Replace.class, atomically(EntityStateMachine::change))
        .onCommand(SetAside.class, atomically(EntityStateMachine::change))
        .onCommand(Delete.class, atomically(EntityStateMachine::change))
        .onCommand(InitGroupCount.class, atomically(EntityStateMachine::initGroupCount))
        .build();
  }

  /** Wraps a handler so that it changes nothing if it fails. */
  private <C, R> BiFunction<EntityTable, C, Effect<R, EntityTable>> atomically(
      BiFunction<Transaction, C, R> handler) {
    return (table, command) ->
        table.update(
            transaction -> Effect().persist(table).thenReply(handler.apply(transaction, command)));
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

  private static GroupResult change(Transaction table, EntityChange change) {
    return change(table, table.slot(change.entityId()), change);
  }

  /** Applies a change if its base version is the entity's current version. */
  private static GroupResult change(Transaction table, Slot slot, EntityChange change) {
    var id = change.entityId();
    var current = slot.get();
    if (!current.version().equals(change.base())) {
      return new Mismatch(current.version());
    }
    if (change instanceof SetAside setAside) {
      table.setAside(id, setAside.reason());
      return new CurrentVersion(current.version());
    }
    StoredEntity next;
    if (change instanceof Persist persist) {
      next = current.withAppended(persist.next(), persist.events());
    } else {
      next =
          change instanceof Replace replace
              ? StoredEntity.of(replace.next(), replace.state(), replace.events())
              : StoredEntity.NONE;
      table.setAside(id, ""); // The content that could not be loaded is gone.
    }
    table.put(slot, next);
    return new Persisted(next.version());
  }

  private static GroupResult writeBatch(Transaction table, WriteBatch batch) {
    var writes = batch.writes();
    // In a loop of their own, the cache misses of the lookups overlap.
    var slots = new Slot[writes.size()];
    for (var i = 0; i < slots.length; i++) {
      slots[i] = table.slot(writes.get(i).entityId());
    }
    var results = new ArrayList<GroupResult>(slots.length);
    for (var i = 0; i < slots.length; i++) {
      results.add(change(table, slots[i], writes.get(i)));
    }
    return new BatchResults(results);
  }

  private static StoredGroupCount initGroupCount(Transaction table, InitGroupCount init) {
    return new StoredGroupCount(table.initGroups(init.groups()));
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
