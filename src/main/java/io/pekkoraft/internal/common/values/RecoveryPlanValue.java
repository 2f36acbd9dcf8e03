package io.pekkoraft.internal.common.values;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.placement.RecoveryPlan;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

public record RecoveryPlanValue(String id, List<String> lostNodes, List<Group> groups)
    implements RecoveryPlan {
  public RecoveryPlanValue {
    lostNodes = List.copyOf(lostNodes);
    groups = List.copyOf(groups);
  }

  public record GroupValue(
      String name,
      String node,
      Optional<LogPosition> last,
      Optional<Instant> lastWrite,
      boolean damaged)
      implements Group {}
}
