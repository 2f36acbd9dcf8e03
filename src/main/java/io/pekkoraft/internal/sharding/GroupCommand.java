package io.pekkoraft.internal.sharding;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.internal.sharding.GroupResult.AllSetAside;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * The Raft commands and queries of {@link EntityStateMachine}, which stores the entities of a
 * group.
 */
public sealed interface GroupCommand {
  /** A command that has no effect unless {@code base} is the current version of the entity. */
  sealed interface EntityChange extends GroupCommand, Command<GroupResult> {
    String entityId();

    EntityVersion base();
  }

  /** A change that leads to a new version of the entity. */
  sealed interface Write extends EntityChange {
    WriterEpoch writerEpoch();

    List<byte[]> events();

    /** The version after this write. */
    default EntityVersion next() {
      return base().after(writerEpoch());
    }
  }

  /**
   * Adds events to an entity.
   *
   * @param base the version that the events were decided on
   * @param writerEpoch the epoch of the entity processor that produced the events
   * @param events the serialized events; at least one
   */
  record Persist(String entityId, EntityVersion base, WriterEpoch writerEpoch, List<byte[]> events)
      implements Write {
    public Persist {
      events = List.copyOf(events);
    }

    /** Compares the events by their content. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Persist that
          && entityId.equals(that.entityId)
          && base.equals(that.base)
          && writerEpoch.equals(that.writerEpoch)
          && Arrays.deepEquals(events.toArray(), that.events.toArray());
    }

    @Override
    public int hashCode() {
      return Objects.hash(entityId, base, writerEpoch);
    }
  }

  /**
   * Several writes in one command. They are applied in order, and each is accepted or refused on
   * its own.
   */
  record WriteBatch(List<Write> writes) implements GroupCommand, Command<GroupResult> {}

  /** Sets the number of groups of the entity type, unless it is set already. */
  record InitGroupCount(int groups) implements GroupCommand, Command<StoredGroupCount> {}

  /** A query for the current version of an entity. */
  record GetVersion(String entityId) implements GroupCommand, Query<CurrentVersion> {}

  /** A query for the stored state and events of an entity. */
  record LoadEntity(String entityId) implements GroupCommand, Query<EntityLoaded> {}

  /**
   * Sets an entity aside because the leader's node can't load it, or clears this mark.
   *
   * @param reason why the entity can't be loaded; empty to clear the mark
   */
  record SetAside(String entityId, EntityVersion base, String reason) implements EntityChange {}

  /** A query for the entities that are set aside. */
  record ListSetAside() implements GroupCommand, Query<AllSetAside> {}

  /**
   * Replaces the stored state and events of an entity.
   *
   * @param base the version that is replaced
   * @param writerEpoch the epoch of the entity processor. An operator's repair uses a new epoch, so
   *     that events that were decided on the old state are refused
   * @param state the serialized state
   * @param events the serialized events after {@code state}
   */
  record Replace(
      String entityId,
      EntityVersion base,
      WriterEpoch writerEpoch,
      byte[] state,
      List<byte[]> events)
      implements Write {
    public Replace {
      events = List.copyOf(events);
    }

    /** Compares the state and the events by their content. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Replace that
          && entityId.equals(that.entityId)
          && base.equals(that.base)
          && writerEpoch.equals(that.writerEpoch)
          && Arrays.equals(state, that.state)
          && Arrays.deepEquals(events.toArray(), that.events.toArray());
    }

    @Override
    public int hashCode() {
      return Objects.hash(entityId, base, writerEpoch);
    }
  }

  /** Deletes an entity with its state and events. */
  record Delete(String entityId, EntityVersion base) implements EntityChange {}
}
