package io.pekkoraft.internal.common.values;

import io.pekkoraft.admin.LayoutStatus;
import java.util.List;
import java.util.Optional;

public record LayoutStatusValue(
    List<String> groups,
    boolean pinned,
    Optional<Regrouping> regrouping,
    Optional<End> lastEnd,
    Optional<String> whyWaiting)
    implements LayoutStatus {

  public LayoutStatusValue {
    groups = List.copyOf(groups);
  }

  public record RegroupingValue(
      List<String> oldGroups, List<String> newGroups, Phase phase, int percent)
      implements Regrouping {

    public RegroupingValue {
      oldGroups = List.copyOf(oldGroups);
      newGroups = List.copyOf(newGroups);
    }
  }
}
