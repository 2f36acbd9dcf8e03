package io.pekkoraft.internal.ops.adminapi;

import io.pekkoraft.admin.backup.RestorableRange;
import java.util.List;
import java.util.Optional;

/** The requests and responses that concern the archive. */
public interface ArchiveApi {
  record Ranges(List<RestorableRange> ranges) {}

  /**
   * @param isComplete false if the closing goes on, and the client should repeat its request
   */
  record Closing(boolean isComplete) {}

  /**
   * @param force whether to give up a promoted standby
   */
  record OpenRequest(Optional<Boolean> force) {}
}
