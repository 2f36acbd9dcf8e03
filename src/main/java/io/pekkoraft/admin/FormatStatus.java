package io.pekkoraft.admin;

import io.pekkoraft.PeerId;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The state of one group during an upgrade of the library, as described in {@code
 * docs/operations/upgrades.md}.
 *
 * @param active the format version in which the group stores and sends its data
 * @param supported for each member that answers, the newest format version that its node supports
 * @param silent the members that do not answer
 */
@ApiMayChange
public record FormatStatus(
    int active, SortedMap<PeerId, Integer> supported, SortedSet<PeerId> silent) {
  public FormatStatus {
    supported = Collections.unmodifiableSortedMap(new TreeMap<>(supported));
    silent = PeerId.sorted(silent);
  }

  /** Returns the version that finalizing would activate, which is {@link #active} if it is done. */
  public int target() {
    return supported.values().stream().reduce(active, Math::max);
  }

  /** Returns why the {@link #target} cannot be activated now, or empty if nothing prevents that. */
  public Optional<String> obstacle() {
    var target = target();
    var behind = new TreeSet<>(silent);
    supported.forEach((member, version) -> {
      if (version < target) {
        behind.add(member);
      }
    });
    return target == active || behind.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "The members "
                + behind
                + " do not answer, or do not support format version "
                + target
                + ". Start them with the new release, or remove them from the group.");
  }
}
