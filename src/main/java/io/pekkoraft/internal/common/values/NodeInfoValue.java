package io.pekkoraft.internal.common.values;

import io.pekkoraft.internal.placement.NodeInfo;
import java.time.Instant;
import java.util.Optional;

public record NodeInfoValue(
    String address,
    Membership membership,
    Optional<String> version,
    Optional<String> appVersion,
    Optional<Instant> downSince,
    Optional<Eviction> lastEviction)
    implements NodeInfo {
  public record EvictionValue(Instant time, String reason) implements Eviction {}
}
