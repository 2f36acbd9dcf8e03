package io.pekkoraft.internal.ops.adminapi;

import io.pekkoraft.admin.backup.RestorableRange;
import java.util.List;
import java.util.Optional;

/**
 * The request and response bodies of the admin routes for the archive, which is the cluster's
 * continuous backup.
 */
public interface ArchiveApi {
  record Ranges(List<RestorableRange> ranges) {}

  /**
   * The response to a request to close the cluster, which stops it from accepting writes and
   * uploads its last writes to the archive.
   *
   * @param isComplete false if closing is still in progress, in which case the client should repeat
   *     its request
   */
  record Closing(boolean isComplete) {}

  /**
   * A request to let a closed cluster accept writes again.
   *
   * @param force whether to reopen the cluster even if a standby (a copy of the cluster's data that
   *     is kept up to date from the archive) has been promoted to replace it. The promotion is then
   *     abandoned
   */
  record OpenRequest(Optional<Boolean> force) {}
}
