package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.pekkoraft.admin.backup.BackupException;
import java.util.Optional;

/**
 * The location and identity of a running cluster's archive (its continuous backup). A node sends
 * this record to the command-line tool, which then reads the archive directly.
 *
 * @param location an absolute path on the node, or an S3 address
 * @param clusterId the ID that distinguishes this cluster's archive from another archive, for
 *     example at the same path on a different machine. Empty if the node has not confirmed the
 *     archive as its own yet, or if the node currently rejects the archive, for example because the
 *     cluster is not allowed to write to it
 */
public record ArchiveAddress(
    String location, @JsonFormat(shape = JsonFormat.Shape.STRING) Optional<Long> clusterId) {
  /**
   * Checks that {@code archive} belongs to the cluster, and returns a planner for restores from
   * that archive. The archive may be a copy of the archive at {@link #location}.
   *
   * <p>The archive is also rejected if {@link #clusterId} is empty, because the archive at {@link
   * #location} may then belong to another cluster. This happens, for example, if a staging system
   * is configured with the archive location of the production system.
   *
   * @throws BackupException if the archive contains nothing to restore, or if it belongs or may
   *     belong to another cluster
   */
  public RestorePlanner plannerOf(Archive archive) {
    var planner = archive.planner();
    long found = planner.catalog().clusterId();
    if (clusterId.filter(own -> own != found).isPresent()) {
      throw archive.refused(
          "belongs to another cluster than the node that this command contacted, whose archive is ["
              + location
              + "] on that node. Name the right archive with --archive.");
    }
    if (clusterId.isEmpty()) {
      throw archive.refused(
          "may belong to another cluster, because the node that this command contacted has not"
              + " confirmed an archive as its own. Repeat the command when the archive's line in"
              + " `pekko-raft ctl status` shows a restorable instant.");
    }
    return planner;
  }
}
