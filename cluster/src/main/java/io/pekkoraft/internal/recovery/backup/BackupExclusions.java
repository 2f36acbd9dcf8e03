package io.pekkoraft.internal.recovery.backup;

import java.util.List;
import java.util.Set;

/**
 * What the operator lets one backup leave out.
 *
 * @param nodes the names of the nodes that need not report their plain groups
 * @param groups the names of plain groups, in addition to those that the settings exclude
 */
public record BackupExclusions(Set<String> nodes, Set<String> groups) {
  public static final BackupExclusions NONE = new BackupExclusions(Set.of(), Set.of());

  public BackupExclusions {
    nodes = Set.copyOf(nodes);
    groups = Set.copyOf(groups);
  }

  /** Returns a sentence that tells an operator how to exclude the given nodes. */
  public static String adviceFor(List<String> nodes) {
    return "To back up without the plain groups that run only there, add --without-node "
        + String.join(",", nodes)
        + " to `ctl backup`.";
  }
}
