package io.pekkoraft.internal.core.common.values;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreResult;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

public record RestoreResultValue(
    BackupInfo backup,
    int groups,
    int replicas,
    boolean cluster,
    Map<String, List<PeerId>> peers,
    Map<String, Instant> machineGroups,
    List<String> missingMachineGroups)
    implements RestoreResult {
  public RestoreResultValue {
    peers = Collections.unmodifiableMap(new TreeMap<>(peers));
    machineGroups = Collections.unmodifiableMap(new TreeMap<>(machineGroups));
    missingMachineGroups = List.copyOf(missingMachineGroups);
  }
}
