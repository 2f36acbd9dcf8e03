package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.recovery.archive.Undeleted;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The requests and responses that concern the archive. While a response has {@code pending}, the
 * client repeats its request.
 */
public interface ArchiveApi {
  record RangesRequest(Optional<Boolean> verify) {}

  /**
   * @param from the first sequence number of a page of events
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record EntityRequest(Optional<String> namespace, String id, Instant time, Optional<Long> from) {}

  /**
   * @param force whether to bring back payloads that were replaced since the time
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record UndeleteRequest(Optional<String> namespace, String id, Instant time, boolean force) {}

  /**
   * @param isComplete false if the closing goes on, and the client should repeat its request
   */
  record Closing(boolean isComplete) {}

  /**
   * @param force whether to give up a promoted standby
   */
  record OpenRequest(Optional<Boolean> force) {}

  /** Only one component is present. */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record Reply(
      Optional<BackupProgress> pending,
      Optional<List<RestorableRange>> ranges,
      Optional<EntityApi.ItemsPage> page,
      Optional<Undeleted> undeleted) {}
}
