package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.List;

/**
 * Describes a complete backup.
 *
 * @param id is random, and differs between any two backups
 * @param time when the backup began. It has every write that was acknowledged before
 * @param bytes the size of its data files
 * @param location the host and the directory, such as {@code ops-1:/backups/monday}
 * @param eventGroups the number of event groups; 0 if the backup has no entities
 * @param plainGroups the names of its groups that run a {@code StateMachine}
 */
public record BackupInfo(
    String id,
    Instant time,
    long bytes,
    String location,
    int eventGroups,
    List<String> plainGroups) {

  public BackupInfo {
    plainGroups = List.copyOf(plainGroups);
  }
}
