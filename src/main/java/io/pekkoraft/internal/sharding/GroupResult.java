package io.pekkoraft.internal.sharding;

import io.pekkoraft.sharding.EntityVersion;
import java.util.List;
import java.util.SortedMap;

/** The result of a {@link GroupCommand}. */
public sealed interface GroupResult {
  /** The change is committed. */
  record Persisted(EntityVersion current) implements GroupResult {}

  /** The command was refused, because its base version is not the entity's current version. */
  record Mismatch(EntityVersion current) implements GroupResult {}

  /** A {@link Persisted} or a {@link Mismatch} for each write of a batch, in the same order. */
  record BatchResults(List<GroupResult> results) implements GroupResult {}

  /** The number of groups of the entity type, which can't be changed any more. */
  record StoredGroupCount(int groups) implements GroupResult {}

  /** The current version of an entity. */
  record CurrentVersion(EntityVersion version) implements GroupResult {}

  /**
   * The stored state and events of an entity.
   *
   * @param state the serialized state; an empty array stands for the entity's {@code emptyState}
   * @param events the serialized events after that state
   * @param setAsideReason why the entity is set aside; empty when it is not
   */
  record EntityLoaded(
      EntityVersion current, byte[] state, List<byte[]> events, String setAsideReason)
      implements GroupResult {
    public EntityLoaded {
      events = List.copyOf(events);
    }
  }

  /** The ids of the entities that are set aside, each with the reason. */
  record AllSetAside(SortedMap<String, String> reasons) implements GroupResult {}
}
