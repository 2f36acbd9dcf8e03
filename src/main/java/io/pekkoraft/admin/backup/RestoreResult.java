package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The cluster that a restore has founded. Configure its nodes accordingly.
 *
 * @param groups the value for {@code pekko-raft.event-store.groups}; 0 without entities
 * @param replicas the value for {@code pekko-raft.event-store.replicas}; 0 without entities
 * @param cluster whether the entities must run on Pekko Cluster, or must run without it
 * @param peers the peers of each plain group, in the order of the directories
 */
public record RestoreResult(
    BackupInfo backup, int groups, int replicas, boolean cluster, Map<String, List<PeerId>> peers) {

  public RestoreResult {
    peers = Collections.unmodifiableMap(new TreeMap<>(peers));
  }
}
