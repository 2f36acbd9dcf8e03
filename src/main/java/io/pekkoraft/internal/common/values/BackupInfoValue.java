package io.pekkoraft.internal.common.values;

import io.pekkoraft.admin.backup.BackupInfo;
import java.time.Instant;
import java.util.List;

public record BackupInfoValue(
    String id, Instant time, long bytes, String location, int eventGroups, List<String> plainGroups)
    implements BackupInfo {
  public BackupInfoValue {
    plainGroups = List.copyOf(plainGroups);
  }
}
