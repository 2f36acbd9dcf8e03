package io.pekkoraft.internal.store.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.store.EntityInventory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Identifies the data that an erasure has removed from one entity, without revealing the entity's
 * id. The application may have used the id again since, and that data is not covered.
 *
 * @param idHash the SHA-256 of the persistence id, including its namespace
 * @param deletedAt an offset. In any earlier state of the store, all data of the id is covered
 * @param tombstone the sequence number that the deletion has used up; see {@link
 *     EntityHead#erasedAt}
 */
public record ErasedEntity(String idHash, long deletedAt, long tombstone) {
  /**
   * Describes an entity whose erasure has just completed.
   *
   * @param end the newest offset of the store, read before {@code entity} was inspected
   */
  public static ErasedEntity of(EntityInventory entity, long end) {
    // If the id is in use again, the deletion is the entity's last repair. Pekko's cleanup deletes
    // without a repair, and only the tombstone identifies such a deletion.
    var deletedAt = entity.summary().exists() ? entity.repairedAt() : end;
    return new ErasedEntity(hashOf(entity.id()), deletedAt, entity.erasedAt());
  }

  public static String hashOf(String persistenceId) {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      return HexFormat.of().formatHex(digest.digest(persistenceId.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns true if the erasure has removed the data that the entity had at {@code offset}.
   *
   * @param lastTombstone the entity's {@link EntityHead#erasedAt} at that offset
   */
  public boolean covers(long offset, long lastTombstone) {
    return offset < deletedAt || lastTombstone < tombstone;
  }
}
