package io.pekkoraft.internal.core.common.values;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.pekkoraft.admin.backup.BackupInfo;
import java.time.Instant;
import java.util.List;

public record BackupInfoValue(
    String id,
    Instant time,
    long bytes,
    String location,
    int eventGroups,
    List<String> plainGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> machineGroups)
    implements BackupInfo {
  public BackupInfoValue {
    plainGroups = List.copyOf(plainGroups);
    machineGroups = List.copyOf(machineGroups);
  }
}
