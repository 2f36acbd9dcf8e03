package io.pekkoraft.internal.common.values;

import io.pekkoraft.internal.placement.PlacementStatus;
import java.util.List;
import java.util.Optional;

public record PlacementStatusValue(
    long version,
    boolean paused,
    int replicas,
    int replicasToChange,
    int configuredReplicas,
    int groups,
    List<DataDir> dataDirs,
    List<Move> moves,
    boolean balanced,
    List<String> withoutQuorum)
    implements PlacementStatus {
  public PlacementStatusValue {
    dataDirs = List.copyOf(dataDirs);
    moves = List.copyOf(moves);
    withoutQuorum = List.copyOf(withoutQuorum);
  }

  public record DataDirValue(
      String node,
      String peer,
      State state,
      Optional<String> zone,
      int replicas,
      int leaders,
      Optional<String> whyNoReplica)
      implements DataDir {}

  public record MoveValue(String group, Optional<String> from, Optional<String> to, double progress)
      implements Move {}
}
