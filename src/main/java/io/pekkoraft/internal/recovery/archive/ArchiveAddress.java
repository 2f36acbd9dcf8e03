package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.pekkoraft.admin.backup.BackupException;
import java.util.Optional;

/**
 * Where the command line finds the archive of a running cluster.
 *
 * @param location an absolute path on the node, or an address in S3
 * @param clusterId tells this cluster's archive from another at the same path on another machine;
 *     empty if the node has not read its archive yet, or if the cluster may not write to it
 */
public record ArchiveAddress(
    String location, @JsonFormat(shape = JsonFormat.Shape.STRING) Optional<Long> clusterId) {
  /**
   * Finds the newest segment of an archive, which may be a copy of the one at {@link #location}.
   *
   * <p>A node has no {@link #clusterId} if its location belongs to another cluster, as with a
   * staging system that was given the location of production. So that case is rejected too.
   *
   * @throws BackupException if it has nothing to restore, or another cluster has written it
   */
  public RestorePlanner plannerOf(Archive archive) {
    var planner = archive.planner();
    long found = planner.catalog().clusterId();
    if (clusterId.filter(own -> own != found).isPresent()) {
      throw archive.refused(
          "belongs to another cluster than the node that answers, whose archive is ["
              + location
              + "] on that node. Name the right archive with --archive.");
    }
    if (clusterId.isEmpty()) {
      throw archive.refused(
          "may belong to another cluster, because the node that answers has not confirmed an"
              + " archive as its own. Repeat the command when the archive's line in `pekko-raft ctl"
              + " status` shows a restorable instant.");
    }
    return planner;
  }
}
