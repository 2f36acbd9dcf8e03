package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.List;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** Describes a complete backup. */
@ApiMayChange
@DoNotInherit
public interface BackupInfo {
  /** A random text, which differs between any two backups. */
  String id();

  /** When the backup began. It has every write that was acknowledged before. */
  Instant time();

  /** The size of its data files. */
  long bytes();

  /** The host and the directory, such as {@code ops-1:/backups/monday}. */
  String location();

  /** The number of event groups; 0 if the backup has no event store. */
  int eventGroups();

  /** The names of its plain groups, which the application spawns itself. */
  List<String> plainGroups();

  /** The names of its machine groups, which {@code ClusterRaft} runs. */
  List<String> machineGroups();
}
