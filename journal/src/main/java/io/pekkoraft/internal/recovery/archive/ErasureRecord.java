package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.schema.ErasedEntity;
import java.util.List;
import java.util.Optional;

/**
 * What the archive knows of one completed erasure; see {@link ErasureRecords}.
 *
 * @param entity empty if the request named no entity, or if the stored record is unreadable
 * @param offset the newest offset of the store when the erasure had completed. Only a restore to an
 *     earlier offset can bring the data back
 * @param views the views that read the entity, and may therefore have had rows of it
 */
public record ErasureRecord(Optional<ErasedEntity> entity, long offset, List<String> views) {
  static final ErasureRecord UNREADABLE =
      new ErasureRecord(Optional.empty(), Long.MAX_VALUE, List.of());
}
