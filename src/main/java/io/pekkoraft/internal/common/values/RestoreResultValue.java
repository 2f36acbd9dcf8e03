package io.pekkoraft.internal.common.values;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreResult;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

public record RestoreResultValue(
    BackupInfo backup, int groups, int replicas, boolean cluster, Map<String, List<PeerId>> peers)
    implements RestoreResult {
  public RestoreResultValue {
    peers = Collections.unmodifiableMap(new TreeMap<>(peers));
  }
}
