package io.pekkoraft.sharding;

import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.List;

/**
 * The serialized content of an entity, for an operator who repairs it. {@link
 * RaftSharding#serializedEntity} exports the content, and {@link RaftSharding#replaceEntity} writes
 * the corrected content back.
 *
 * @param version the entity's version at the time of the export. A replacement fails if the entity
 *     has changed since then
 * @param state the serialized state: the serializer's id (4 bytes), the length of the manifest (2
 *     bytes), the manifest, and the serializer's output; an empty array for the entity's empty
 *     state
 * @param events the events after that state, serialized in the same way
 * @param setAsideReason the reason why the entity cannot be loaded, or an empty string if it can be
 *     loaded
 */
public record SerializedEntity(
    String entityId,
    EntityVersion version,
    byte[] state,
    List<byte[]> events,
    String setAsideReason) {
  public SerializedEntity {
    events = List.copyOf(events);
  }
}
