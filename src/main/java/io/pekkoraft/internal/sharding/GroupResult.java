package io.pekkoraft.internal.sharding;

import io.pekkoraft.sharding.EntityVersion;
import java.util.List;
import java.util.SortedMap;

/** The result of a {@link GroupCommand}. */
public sealed interface GroupResult {
  /** The change is committed. */
  record Persisted(EntityVersion current) implements GroupResult {}

  /** The command was refused, because it was based on another version than the current one. */
  record Mismatch(EntityVersion current) implements GroupResult {}

  /** A {@link Persisted} or a {@link Mismatch} for each write of a batch, in the same order. */
  record BatchResults(List<GroupResult> results) implements GroupResult {}

  /** The number of groups of the type, which can't be changed any more. */
  record GroupCountFixed(int groups) implements GroupResult {}

  /** The current version of an entity. */
  record Checked(EntityVersion current) implements GroupResult {}

  /**
   * The stored state and events of an entity.
   *
   * @param state the serialized state; empty for the empty state
   * @param events the serialized events after that state
   * @param setAside why the entity is set aside; empty when it is not
   */
  record EntityLoaded(EntityVersion current, byte[] state, List<byte[]> events, String setAside)
      implements GroupResult {
    public EntityLoaded {
      events = List.copyOf(events);
    }
  }

  /** Entities that are set aside, with the reasons. */
  record AllSetAside(SortedMap<String, String> reasons) implements GroupResult {}
}
